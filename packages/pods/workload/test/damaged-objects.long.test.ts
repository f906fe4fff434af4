import type { CatalogObject, ObjectValue } from "@revoada/fabric";
import { resourceKey } from "@revoada/fabric/objects";
import { mutantsOf } from "@revoada/mutants";
import type { Pod } from "@revoada/workload/objects";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { faultOf } from "../src/core/engine/check-object.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { Job } from "../src/types/batch.ts";
import type { Event } from "../src/types/core.ts";
import type { Endpoints } from "../src/types/service.ts";
import { deployment, startedCluster, statefulSet, type TestCluster } from "./support.ts";
import { everyKind } from "./support/every-kind.ts";
import { VirtualMachines } from "./support/virtual-machines.ts";

const mutantsPerKind = 25;

async function messages(cluster: TestCluster, reason: string): Promise<readonly string[]> {
  return (await cluster.list<Event>("Event")).filter((one) => one.reason === reason).map(({ message = "" }) => message);
}

/** Stores damaged copies of an object under names of their own. Returns those names for the copies that must be reported. */
async function storeMutants(cluster: TestCluster, { ref, value }: CatalogObject): Promise<readonly string[]> {
  const invalid: string[] = [];
  const mutants = await fc.sample(fc.constantFrom(...mutantsOf(value)), { numRuns: mutantsPerKind });
  for (const [index, mutant] of mutants.entries()) {
    const copy = { ...ref, name: `mutant-${ref.kind.toLowerCase()}-${index}` };
    const { uid = "none" } = value["metadata"] as { uid?: string };
    const damaged = JSON.parse(JSON.stringify(mutant.value()).replaceAll(uid, copy.name)) as ObjectValue;
    await cluster.objects.write({ writes: [{ type: "put", ref: copy, value: damaged }] });
    if (faultOf(copy, damaged) !== undefined && !/^(ConfigMap|Secret)$/.test(ref.kind)) invalid.push(copy.name);
  }
  const key = resourceKey({ ...ref, name: "mutant-undecodable" });
  await cluster.memory.txn({ compare: [], then: [{ type: "put", key, value: Uint8Array.of(0xff) }], else: [] });
  return invalid;
}

test("damaged objects of every kind are reported, while other pods are created, placed, served and moved", async () => {
  await using cluster = new VirtualMachines([{ name: "one" }, { name: "two" }]);
  await cluster.takeDuty();
  for (const object of everyKind) await cluster.apply(object);
  await cluster.until(async () => cluster.running("seed").length > 0, { stepMs: 50 });
  await cluster.clock.advanceAsync(1_000);
  const { items } = await cluster.objects.list({});
  const seeds = new Map(items.map((one) => [one.ref.kind, one]));
  for (const one of items) if (one.ref.name === "seed") seeds.set(one.ref.kind, one);
  const invalid: string[] = [];
  for (const seed of seeds.values()) invalid.push(...(await storeMutants(cluster, seed)));
  await cluster.clock.advanceAsync(2_000);
  // A new master and a new agent read the same objects again.
  await cluster.takeDuty();
  await cluster.machine("one").stopNode();
  cluster.machine("one").startNode();

  await cluster.apply(deployment("web", 2));
  const service = { apiVersion: "v1", kind: "Service", metadata: { name: "web", namespace: "default" } };
  await cluster.apply({ ...service, spec: { selector: { app: "web" }, ports: [{ port: 80 }] } } as typeof service);
  const servedBy = async (): Promise<readonly (string | undefined)[]> => {
    const endpoints = await cluster.get<Endpoints>({ ...refOf(service), kind: "Endpoints" });
    return (endpoints?.subsets?.[0]?.addresses ?? []).map(({ nodeName }) => nodeName);
  };
  const ofOthers = (): string[] => cluster.errors.filter((error) => !error.includes('"name":"mutant-'));
  await cluster.until(async () => (await servedBy()).length === 2 || ofOthers().length > 0, { stepMs: 200 });
  cluster.machine("two").powerOff();
  await cluster.until(async () => (await servedBy()).join() === "one,one" || ofOthers().length > 0, { stepMs: 500 });

  expect([...new Set(ofOthers())]).toEqual([]);
  const reported = async (): Promise<ReadonlySet<unknown>> => {
    const { items: events } = await cluster.objects.list({ kind: "Event" });
    const own = events.filter(({ ref }) => !ref.name.endsWith("undecodable") && ref.name.includes("."));
    return new Set(
      own.map(({ value }) => value["reason"] === "InvalidObject" && (value as unknown as Event).involvedObject.name),
    );
  };
  expect(invalid.length).toBeGreaterThan(100);
  expect([...new Set(invalid).difference(await reported())]).toEqual([]);
  expect(await reported()).toContain("mutant-undecodable");
});

test("a controller that fails on an object says so in an event", async () => {
  const broken = deployment("web", 1, { strategy: { rollingUpdate: { maxSurge: { toString: 1 } as never } } });
  await using cluster = await startedCluster(broken);
  expect(await messages(cluster, "InvalidObject")).toEqual([expect.stringContaining("the object cannot be processed")]);
});

test("the programs of an invalid pod outlast a restart of the agent, and end when the pod is deleted", async () => {
  await using cluster = new VirtualMachines([{ name: "one" }]);
  await cluster.takeDuty();
  const spec = { containers: [{ name: "main", command: ["serve"] }] };
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "web", namespace: "default" }, spec };
  await cluster.apply(pod);
  await cluster.until(async () => cluster.running("web").length === 1);
  await cluster.machine("one").stopNode();
  await cluster.change<Pod>(refOf(pod), (old) => ({ ...old, spec: { ...old.spec, overhead: "some" as never } }));
  cluster.machine("one").startNode();
  await cluster.clock.advanceAsync(60_000);
  expect([cluster.runs.length, cluster.running("web").length]).toEqual([1, 1]);
  await cluster.change(refOf(pod), () => undefined);
  await cluster.until(async () => cluster.running("web").length === 0, { stepMs: 500 });
});

const large = { containers: [{ name: "main", command: ["x".repeat(1_000_000)] }] };

test("replicas end at the limit for pods of their size", async () => {
  await using cluster = new VirtualMachines([]);
  cluster.maxTransactionBytes = Infinity;
  await cluster.takeDuty();
  await cluster.apply(deployment("web", 2 ** 31 - 1, { pod: large }));
  await cluster.clock.advanceAsync(100);
  expect(await messages(cluster, "FailedCreate")).toEqual([
    "Error creating: a ReplicaSet can have at most 67 pods of this size",
  ]);
  expect(await cluster.list("Pod")).toHaveLength(67);
});

test("a Job with more completions than that deletes finished pods and completes", async () => {
  await using cluster = new VirtualMachines([]);
  cluster.maxTransactionBytes = Infinity;
  await cluster.takeDuty();
  const spec = { parallelism: 60, completions: 70, template: { spec: { ...large, restartPolicy: "Never" } } };
  const job = { apiVersion: "batch/v1", kind: "Job", metadata: { name: "many", namespace: "default" }, spec };
  await cluster.apply(job);
  await cluster.until(async () => {
    for (const pod of await cluster.list<Pod>("Pod"))
      if (pod.status?.phase === "Pending") await cluster.apply({ ...pod, status: { phase: "Succeeded" } } as Pod);
    return (await cluster.get<Job>(refOf(job)))?.status?.succeeded === 70;
  });
  expect(await cluster.list("Pod")).toHaveLength(67);
});

test("ordinals that cannot be counted are refused", async () => {
  const set = statefulSet(5, { podManagementPolicy: "Parallel", ordinals: { start: 2 ** 53 - 1 } });
  await using cluster = await startedCluster(set);
  expect(await messages(cluster, "InvalidObject")).toEqual([
    "spec.ordinals.start is 9007199254740991, expected at most 2147483647",
  ]);
});
