import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { PodRuntime, Revision, RunStatus } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, memoryFaceContext } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { privateCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { closely, until } from "@revoada/harness";
import { foundWorkloads, workloadDuty } from "@revoada/workload";
import { nodeAgent, processRuntime } from "@revoada/workload/agent";
import { type Deployment, refOf, valueOf, workloadKeys } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { TemporaryDirectory } from "../leftovers.ts";
import { workload } from "./manifests.ts";
import { recordingRuntime } from "./recording-runtime.ts";

const idleMs = 10_000;

/** Applies a Deployment of sleeping pods and resolves when all are ready. */
type Scale = (replicas: number) => Promise<void>;

/** Starts the controllers and one agent per runtime in this process, over a catalog in memory. */
async function startCluster(runtimes: readonly PodRuntime[], stack: AsyncDisposableStack): Promise<Scale> {
  const directory = stack.use(new TemporaryDirectory("agents")).path;
  const catalog = Object.assign(memoryCatalog(), {
    compactedRevision: () => 0 as Revision,
    counts: () => ({ keys: 0, watchers: 0, history: 0 }),
    compact: async () => undefined,
  });
  const names = runtimes.map((_, index) => `node-${index + 1}`);
  const host = { clock: systemClock(), random: systemRandom(), formats: defaultFormats() };
  const context = memoryFaceContext({ ...host, directory, catalog, nodes: names });
  const { objects, nodes, random } = context;
  await foundWorkloads(privateCatalog(catalog, workloadKeys));
  const duty = workloadDuty({
    codec: jsonObjectCodec(),
    nodes: () => nodes,
    random,
    placement: () => ({ policy: "spread" }),
  });
  stack.use(await duty.start({ ...context, duty: duty.name, node: context.node.id, catalog, isHeld: () => true }));
  for (const [index, { id, name }] of nodes.list().entries()) {
    const node = { id, name, address: "127.0.0.1" };
    stack.use(nodeAgent({ node, objects, runtimes: runtimes.slice(index, index + 1), directory }));
  }
  return async (replicas) => {
    const deployment = workload(
      "Deployment",
      "idle",
      { containers: [{ name: "idle", command: ["sleep", "600"] }] },
      replicas,
    );
    const ref = refOf(deployment);
    await objects.write({ writes: [{ type: "put", ref, value: valueOf(deployment) }] });
    await until(
      `${replicas} ready pods`,
      async () => {
        const stored = await objects.get(ref);
        return (stored !== undefined && objectOf<Deployment>(stored).status?.readyReplicas === replicas) || undefined;
      },
      closely(120_000),
    );
  };
}

/** Milliseconds from the apply until `pods` pods are ready on ten nodes with a recording runtime. */
export async function measureScheduling(pods: number): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const runs: RunStatus[] = [];
  const scale = await startCluster(
    Array.from({ length: 10 }, () => recordingRuntime(runs)),
    stack,
  );
  const startedMs = performance.now();
  await scale(pods);
  if (runs.length !== pods) throw new Error(`${runs.length} starts for ${pods} pods`);
  return performance.now() - startedMs;
}

/** The overhead of one idle pod. */
export interface IdleCost {
  readonly supervisorKiB: number;
  /** The private memory of the `sleep` itself, for comparison. */
  readonly programKiB: number;
  /** CPU time per second of supervisor, agent and controllers together. */
  readonly cpuMicroseconds: number;
}

function statusField(pid: number, name: string): number {
  return Number(new RegExp(`^${name}:\\s*(\\d+)`, "m").exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
}

/** The CPU time of this process and of the supervisor's main thread. */
function cpuMicroseconds(supervisor: number): number {
  const { user, system } = process.cpuUsage();
  return user + system + Number.parseInt(readFileSync(`/proc/${supervisor}/schedstat`, "utf8"), 10) / 1000;
}

/** Adds `pods` real processes to a node that runs one. Linux only. */
export async function measureIdle(pods: number): Promise<IdleCost> {
  await using stack = new AsyncDisposableStack();
  const directory = stack.use(new TemporaryDirectory("idle")).path;
  const runtime = await processRuntime({ directory, address: "127.0.0.1", users: { allowNodeUser: true } });
  stack.defer(() => runtime.shutdown({ graceMs: 0 }));
  const scale = await startCluster([runtime], stack);
  await scale(1);
  const program = (await runtime.pods())[0]?.runs[0]?.pid ?? Number.NaN;
  const supervisor = statusField(program, "PPid");
  await sleep(idleMs);
  const beforeKiB = statusField(supervisor, "RssAnon");
  await scale(1 + pods);
  await sleep(idleMs);
  const beforeCpu = cpuMicroseconds(supervisor);
  await sleep(idleMs);
  return {
    supervisorKiB: (statusField(supervisor, "RssAnon") - beforeKiB) / pods,
    programKiB: statusField(program, "RssAnon"),
    cpuMicroseconds: (cpuMicroseconds(supervisor) - beforeCpu) / (idleMs / 1000) / pods,
  };
}
