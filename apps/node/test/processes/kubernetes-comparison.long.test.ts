import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually, pathOf } from "@revoada/harness";
import { whyNoContainers } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { answerDifferences, type Difference, objectDifferences } from "./comparison/differences.ts";
import { isKnown } from "./comparison/known-differences.ts";
import { missingRequiredFields } from "./comparison/required-fields.ts";
import { Ours, type Side, Theirs } from "./comparison/sides.ts";
import {
  answersTo,
  collectionOf,
  create,
  createProbes,
  everythingIn,
  givenObjects,
  namespace,
  type Probe,
  type Resource,
  resourcesOf,
  updateProbes,
} from "./comparison/survey.ts";
import { sharesCluster } from "./shared-cluster.ts";

/** Debian's, which has its packages. */
const python = "/usr/bin/python3";
const programs = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kubectl", "curl"];
const missing =
  programs.find((program) => pathOf(program) === "") ??
  (spawnSync(python, ["-c", "import kubernetes"]).status === 0 ? undefined : "python3-kubernetes");
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the comparison with Kubernetes ${obstacle}\n`);

const unexplained = (differences: readonly Difference[]) =>
  differences
    .filter((difference) => !isKnown(difference))
    .map(({ where, ours, theirs }) => `${where}: ours ${JSON.stringify(ours)}, theirs ${JSON.stringify(theirs)}`);

describe.skipIf(obstacle !== undefined)("beside Kubernetes", () => {
  let directory: string;
  let ours: Side;
  let theirs: Side;
  let resources: readonly Resource[];
  const onBoth = <T>(work: (side: Side) => Promise<T>) => Promise.all([work(ours), work(theirs)]);

  async function expectSameAnswers(probes: readonly Probe[]): Promise<void> {
    const answers = await onBoth((side) => answersTo(side, probes));
    expect(unexplained(answerDifferences(...answers))).toEqual([]);
    const accepted = [...answers[1].values()].filter(({ status }) => status < 300);
    expect(accepted.length).toBeGreaterThan(100);
    expect(probes.length - accepted.length).toBeGreaterThan(100);
  }

  /** Waits until both have the same objects, and those are as `expectState` wants them. */
  function expectSameObjects(expectState: (objects: readonly any[]) => void): Promise<void> {
    return eventually(async () => {
      const objects = await onBoth(everythingIn);
      expect(unexplained(objectDifferences(...objects))).toEqual([]);
      expectState(objects[0]);
    });
  }

  sharesCluster({
    start: async () => {
      directory = mkdtempSync(join(tmpdir(), "revoada-compare-"));
      ours = new Ours(join(directory, "ours"));
      theirs = new Theirs(join(directory, "theirs"));
      await onBoth(async (side) => {
        await side.start();
        await create(side, "/api/v1/namespaces", { metadata: { name: namespace } });
        const account = `/api/v1/namespaces/${namespace}/serviceaccounts/default`;
        await eventually(async () => expect((await side.call(account)).status).toBe(200));
      });
      resources = await resourcesOf(ours);
    },
    logs: () => ({ ...theirs.logs(), ...ours.logs() }),
    stop: async () => {
      await onBoth((side) => side[Symbol.asyncDispose]());
      rmSync(directory, { recursive: true, force: true });
    },
  });

  test("an object with a missing or invalid field is refused by both or by neither", async () => {
    await expectSameAnswers(createProbes(resources));
  });

  test("the same objects lead to the same objects, fields and events", async () => {
    await onBoth(async (side) => {
      for (const object of givenObjects) await create(side, collectionOf(resources, object), object);
    });
    await expectSameObjects((objects) => {
      const statusOf = (kind: string, name: string) =>
        objects.find((one) => one.kind === kind && one.metadata.name === name).status;
      expect(statusOf("Deployment", "web").availableReplicas).toBe(1);
      expect(statusOf("StatefulSet", "db").availableReplicas).toBe(1);
      expect(statusOf("DaemonSet", "logs").numberAvailable).toBe(1);
      expect(statusOf("Job", "migrate").succeeded).toBe(1);
      expect(statusOf("Job", "failing-job").failed).toBe(1);
    });
  });

  test("all that we serve has the fields that our own schema requires", async () => {
    const { body: document } = await ours.call("/openapi/v2");
    expect(missingRequiredFields(await everythingIn(ours), document)).toEqual([]);
    const bareNode = { apiVersion: "v1", kind: "Node", metadata: { name: "a" }, status: { nodeInfo: {} } };
    expect(missingRequiredFields([bareNode], document)).toContain("v1 Node a: .status.nodeInfo.machineID");
  });

  test("the generated Python client lists every kind that it knows", async () => {
    const script = join(import.meta.dirname, "comparison/list-everything.py");
    const counts = JSON.parse(await ours.machine.run("env", `KUBECONFIG=${ours.kubeconfig}`, python, script));
    expect(counts).toMatchObject({ "CoreV1Api.list_node": 1, "CoreV1Api.list_pod_for_all_namespaces": 10 });
    expect(counts["EventsV1Api.list_event_for_all_namespaces"]).toBeGreaterThan(0);
    expect(Object.values(counts).filter(Boolean).length).toBeGreaterThan(40);
  });

  test("a change of one field is refused by both or by neither", async () => {
    await expectSameAnswers(updateProbes(resources));
  });

  test("deleting the namespace and a definition leaves the same objects", async () => {
    await onBoth(async (side) => {
      await side.call(`/api/v1/namespaces/${namespace}`, "DELETE");
      await side.call("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/lamps.example.org", "DELETE");
    });
    await expectSameObjects((objects) => {
      const names = objects.map(({ metadata }) => metadata.name);
      expect(names).not.toContain(namespace);
      expect(names).not.toContain("v1.example.org");
    });
  });
});
