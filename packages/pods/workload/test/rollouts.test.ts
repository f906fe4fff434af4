import { isPodReady, type KubernetesObject, type Pod } from "@revoada/workload/objects";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { resolveIntOrPercent } from "../src/helpers/int-or-string.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import type { Deployment, ReplicaSet } from "../src/types/apps.ts";
import { deployment, refOfDeployment, TestCluster } from "./support.ts";

const nodes = [{ name: "one" }, { name: "two" }, { name: "three" }];

function podsOf(objects: ReadonlyMap<string, KubernetesObject>): readonly Pod[] {
  return [...objects.values()].filter(({ kind }) => kind === "Pod") as Pod[];
}

/** Pods that are ready and not terminating. */
function serving(pods: readonly Pod[]): number {
  return pods.filter((pod) => isPodActive(pod) && isPodReady(pod)).length;
}

interface Step {
  readonly replicas: number;
  readonly command: string;
  readonly afterMs: number;
}

interface Scenario {
  readonly maxSurge: number | string;
  readonly maxUnavailable: number | string;
  /** How long each pod takes to get ready, one after the other. */
  readonly startsMs: readonly number[];
  readonly steps: readonly Step[];
}

const leeway = fc.oneof(fc.integer({ min: 0, max: 4 }), fc.constantFrom("0%", "25%", "50%", "100%"));

const scenarios: fc.Arbitrary<Scenario> = fc.record({
  maxSurge: leeway,
  maxUnavailable: leeway,
  startsMs: fc.array(fc.constantFrom(0, 20, 50, 200, Number.POSITIVE_INFINITY), { minLength: 1, maxLength: 12 }),
  steps: fc.array(
    fc.record({
      replicas: fc.integer({ min: 0, max: 8 }),
      command: fc.constantFrom("one", "two", "three"),
      afterMs: fc.integer({ min: 0, max: 400 }),
    }),
    { minLength: 1, maxLength: 5 },
  ),
});

function updateLimitsOf({ spec }: Deployment): { readonly surge: number; readonly unavailable: number } {
  const { replicas = 1, strategy } = spec;
  const surge = resolveIntOrPercent(strategy?.rollingUpdate?.maxSurge ?? 0, replicas, "up") ?? 0;
  const unavailable = resolveIntOrPercent(strategy?.rollingUpdate?.maxUnavailable ?? 0, replicas) ?? 0;
  // With neither, an update could never begin: Kubernetes lets one pod be missing then.
  return { surge, unavailable: surge === 0 && unavailable === 0 ? 1 : unavailable };
}

/** Runs a scenario and returns what was wrong at any revision. */
async function faultsOf({ maxSurge, maxUnavailable, startsMs, steps }: Scenario): Promise<readonly string[]> {
  await using cluster = new TestCluster(nodes);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  let started = 0;
  cluster.runAgents({ startMs: () => startsMs[started++ % startsMs.length] as number });
  for (const { replicas, command, afterMs } of steps) {
    const strategy = { type: "RollingUpdate" as const, rollingUpdate: { maxSurge, maxUnavailable } };
    await cluster.apply(deployment("web", replicas, { command, strategy }));
    await cluster.clock.advanceAsync(afterMs);
  }
  await cluster.clock.advanceAsync(5_000);
  const faults = [...cluster.errors];
  let before: readonly Pod[] = [];
  await cluster.replay((objects) => {
    const found = objects.get("apps/Deployment/default/web") as Deployment | undefined;
    const pods = podsOf(objects);
    if (found !== undefined) {
      const { replicas = 1 } = found.spec;
      const { surge, unavailable } = updateLimitsOf(found);
      const was = serving(before);
      const is = serving(pods);
      if (is < was && is < replicas - unavailable) faults.push(`${is} of ${replicas} serve, where ${was} did before`);
      const had = before.filter(isPodActive).length;
      const has = pods.filter(isPodActive).length;
      if (has > had && has > replicas + surge) faults.push(`${has} pods where ${replicas} are wanted`);
    }
    before = pods;
  });
  return faults;
}

test("updates and scaling stay within maxSurge and maxUnavailable", async () => {
  await fc.assert(
    fc.property(scenarios, async (scenario) => {
      expect(await faultsOf(scenario)).toEqual([]);
    }),
    { numRuns: 25 },
  );
});

test("a rollback reuses the old ReplicaSet under a new revision", async () => {
  await using cluster = new TestCluster(nodes);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  cluster.runAgents();
  const releases = async (): Promise<readonly string[]> =>
    (await cluster.list<ReplicaSet>("ReplicaSet"))
      .map(({ metadata, spec }) => {
        const number = metadata.annotations?.["deployment.kubernetes.io/revision"];
        return `${number}: ${spec.template?.spec.containers[0]?.command?.[0]} x${spec.replicas}`;
      })
      .toSorted();
  for (const command of ["old", "new", "old"]) {
    await cluster.apply(deployment("web", 2, { command }));
    await cluster.clock.advanceAsync(1_000);
  }
  expect(await releases()).toEqual(["2: new x0", "3: old x2"]);
  const found = await cluster.get<Deployment>(refOfDeployment("web"));
  expect(found?.metadata.annotations?.["deployment.kubernetes.io/revision"]).toBe("3");
  expect(found?.status).toMatchObject({ updatedReplicas: 2, availableReplicas: 2 });
});

test("an update whose pods never get ready leaves the old ones serving, and says that it is stuck", async () => {
  await using cluster = new TestCluster(nodes);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  const isBroken = ({ spec }: Pod): boolean => spec.containers[0]?.command?.[0] === "broken";
  cluster.runAgents({ startMs: (pod) => (isBroken(pod) ? Number.POSITIVE_INFINITY : 50) });
  await cluster.apply(deployment("web", 4, { progressDeadlineSeconds: 60 }));
  await cluster.clock.advanceAsync(1_000);
  await cluster.apply(deployment("web", 4, { progressDeadlineSeconds: 60, command: "broken" }));
  await cluster.clock.advanceAsync(70_000);
  const pods = await cluster.list<Pod>("Pod");
  expect([serving(pods), pods.filter(isBroken).length]).toEqual([3, 2]);
  const found = await cluster.get<Deployment>(refOfDeployment("web"));
  expect(found?.status?.conditions?.find(({ type }) => type === "Progressing")).toMatchObject({
    status: "False",
    reason: "ProgressDeadlineExceeded",
  });
});

/** Pods take five seconds to get ready. */
async function slowCluster(): Promise<TestCluster> {
  const cluster = new TestCluster(nodes);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  cluster.runAgents({ startMs: () => 5_000 });
  return cluster;
}

const { template } = deployment("web", 1).spec;

test.each([
  ["the strategy Recreate", { strategy: { type: "Recreate" as const } }],
  [
    "a singleton pod",
    { template: { ...template, metadata: { ...template.metadata, annotations: { "revoada.dev/singleton": "true" } } } },
  ],
])("a Deployment with %s is not available before its pod is ready", async (_, spec) => {
  await using cluster = await slowCluster();
  await cluster.apply(deployment("web", 1, spec));
  for (const status of ["False", "True"]) {
    await cluster.clock.advanceAsync(4_000);
    const found = await cluster.get<Deployment>(refOfDeployment("web"));
    expect(found?.status?.conditions?.find(({ type }) => type === "Available")?.status).toBe(status);
  }
});

test("a ReplicaSet beyond the history limit is kept until the rollout is complete", async () => {
  await using cluster = await slowCluster();
  for (const command of ["old", "new"]) {
    await cluster.apply(deployment("web", 1, { command, revisionHistoryLimit: 0, strategy: { type: "Recreate" } }));
    await cluster.clock.advanceAsync(4_000);
  }
  expect(await cluster.list("ReplicaSet")).toHaveLength(2);
  await cluster.clock.advanceAsync(4_000);
  expect(await cluster.list("ReplicaSet")).toHaveLength(1);
});

test("removing minReadySeconds from a Deployment removes it from its ReplicaSet", async () => {
  await using cluster = await slowCluster();
  for (const spec of [{ minReadySeconds: 60 }, {}]) {
    await cluster.apply(deployment("web", 1, spec));
    await cluster.clock.advanceAsync(1_000);
  }
  expect((await cluster.list<ReplicaSet>("ReplicaSet")).map(({ spec }) => spec.minReadySeconds)).toEqual([undefined]);
});
