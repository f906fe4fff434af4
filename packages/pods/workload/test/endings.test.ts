import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { startAfterAnnotation } from "../src/contract/docker-options.ts";
import { endedAnnotation, endingsOf, restartAnnotation } from "../src/contract/endings.ts";
import { singletonAnnotation } from "../src/contract/pod-marks.ts";
import { hasEnded } from "../src/core/agent/restart-policy.ts";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import { refOf } from "../src/helpers/objects.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import type { Deployment, ReplicaSet } from "../src/types/apps.ts";
import { deployment, refOfDeployment } from "./support.ts";
import { VirtualRegistry } from "./support/virtual-images.ts";
import { VirtualMachines } from "./support/virtual-machines.ts";

const image = "registry.test/shop:latest";

function service(name: string, policy: string | undefined, after?: string): Deployment {
  const pod = { containers: [{ name: "main", image }], automountServiceAccountToken: false };
  const { metadata, spec, ...type } = deployment(name, 1, { revisionHistoryLimit: 0, pod });
  const labels = { app: name, "compose.revoada.dev/project": "default" };
  const order = after && { [startAfterAnnotation]: JSON.stringify([{ name: after, condition: "healthy" }]) };
  const template = { ...spec.template, metadata: { labels, annotations: { [singletonAnnotation]: "true", ...order } } };
  const annotations = policy === undefined ? {} : { [restartAnnotation]: policy };
  return { ...type, metadata: { ...metadata, annotations }, spec: { ...spec, template } };
}

class Project extends VirtualMachines {
  declare readonly registry: VirtualRegistry;

  static async of(...services: readonly Deployment[]): Promise<Project> {
    const project = new Project([{ name: "one" }, { name: "two" }], { registry: new VirtualRegistry() });
    project.registry.tags.set(image, 1);
    await project.takeDuty();
    for (const one of services) await project.add(one);
    await project.pass(5);
    return project;
  }

  async add(one: Deployment): Promise<void> {
    const { name } = one.metadata;
    const spec = { clusterIP: "None", selector: { app: name } };
    const naming = { apiVersion: "v1", kind: "Service", metadata: { name, namespace: "default" }, spec };
    await this.apply(naming);
    await this.apply(one);
  }

  pass(seconds: number): Promise<unknown> {
    const endMs = this.clock.monotonicMs() + seconds * 1000;
    return this.until(async () => this.clock.monotonicMs() >= endMs, { withinMs: Infinity, stepMs: 1000 });
  }

  /** How often the service has started, and how many of it run now. */
  runsOf(name: string): readonly [number, number] {
    const runs = this.runs.filter(({ pod }) => pod.startsWith(name));
    return [runs.length, runs.filter(({ toMs }) => toMs === undefined).length];
  }

  /** Removing a pod takes real time, for its directory. */
  reach(name: string, runs: readonly number[]): Promise<unknown> {
    return this.until(async () => this.runsOf(name).join() === runs.join(), { withinMs: 600_000, stepMs: 2000 });
  }

  async podOf(name: string): Promise<Pod> {
    const pods = (await this.list<Pod>("Pod")).filter(({ metadata }) => metadata.labels?.["app"] === name);
    return (pods.find(isPodActive) ?? pods[0]) as Pod;
  }

  async exit(name: string, exitCode: number): Promise<void> {
    const { metadata, spec } = await this.podOf(name);
    this.machine(spec.nodeName ?? "").runtime.finish(metadata.uid ?? "", "main", exitCode);
    await this.pass(25);
  }

  async edit(name: string, how: (one: Deployment) => Partial<Deployment>): Promise<void> {
    await this.change<Deployment>(refOfDeployment(name), (one) => ({ ...one, ...how(one) }));
    await this.pass(10);
  }

  async codesOf(name: string): Promise<readonly number[]> {
    return endingsOf((await this.get(refOfDeployment(name))) as Deployment).map(({ exitCode }) => exitCode);
  }
}

test.each([
  ["no", [0], 1, [0]],
  ["no", [3], 1, [3]],
  ["on-failure", [3, 3, 0], 3, [0]],
  ["on-failure:2", [3, 3, 4], 3, [4]],
  ["always", [0, 3], 3, []],
])("under %s, after the exits %j, a service has started %d times", async (policy, exits, starts, codes) => {
  await using project = await Project.of(service("init", policy));
  for (const code of exits) await project.exit("init", code);
  expect(project.runsOf("init")).toEqual([starts, 1 - codes.length]);
  expect(await project.codesOf("init")).toEqual(codes);
});

test.each(["shutDown", "powerOff", "cutOff"] as const)(
  "a running service outlasts %s, and an ended one stays so",
  async (fault) => {
    await using project = await Project.of(service("init", "no"), service("web", "no", "init"));
    await project.exit("init", 0);
    const failed = project.machine((await project.podOf("web")).spec.nodeName ?? "")[fault]();
    await project.pass(90);
    await failed;
    expect([project.runsOf("init"), project.runsOf("web")]).toEqual([
      [1, 0],
      [2, 1],
    ]);
  },
);

test("a running service starts again in its pod after a reboot", async () => {
  await using project = await Project.of(service("web", "no"));
  const machine = project.machine((await project.podOf("web")).spec.nodeName ?? "");
  machine.powerOff();
  machine.boot();
  await project.pass(60);
  expect(project.runsOf("web")).toEqual([2, 1]);
});

test.each(["reboot", "failover"])("a server that fails at once after a %s is tried for five minutes", async (fault) => {
  await using project = await Project.of(service("web", "no"));
  const machine = project.machine((await project.podOf("web")).spec.nodeName ?? "");
  machine.powerOff();
  if (fault === "reboot") machine.boot();
  for (let count = 2; count <= 8; count += 1) {
    await project.reach("web", [count, 1]);
    expect(await project.codesOf("web")).toEqual([]);
    await project.exit("web", 1);
  }
  expect([project.runsOf("web"), await project.codesOf("web")]).toEqual([[8, 0], [1]]);
});

test.each([
  ["runs", [1, 0]],
  ["is away", [2, 1]],
])("a server that fails while its dependency %s has the runs %j", async (state, runs) => {
  await using project = await Project.of(service("db", "always"), service("web", "no", "db"));
  await project.pass(15);
  const placeDb = (nodeSelector: Record<string, string>) =>
    project.edit("db", ({ spec }) => ({
      spec: { ...spec, template: { ...spec.template, spec: { ...spec.template.spec, nodeSelector } } },
    }));
  if (state === "is away") await placeDb({ disk: "none" });
  await project.exit("web", 1);
  expect(project.runsOf("web")).toEqual([1, 0]);
  await placeDb({});
  await project.reach("web", runs);
  expect(await project.codesOf("web")).toEqual(state === "runs" ? [1] : []);
});

test("a run that the runtime loses under the agent's eyes has not ended for good", () => {
  const { metadata, spec } = service("web", "no");
  const pod = { apiVersion: "v1", kind: "Pod", metadata, spec: spec.template.spec } as const;
  const run = { pod: "web", program: "main", run: 0, state: "exited", startedMs: 0, exitCode: 255, notes: [] } as const;
  const seen = { isStarted: false, isReady: false, notBeforeMs: 0, pauseMs: 0 };
  const ends = (isLost: boolean) => hasEnded(pod, { ...seen, run: { ...run, isLost } }, () => false);
  expect([ends(false), ends(true)]).toEqual([true, false]);
});

test("a service that is stopped, restarted or started after its end keeps its image, and gets no second try", async () => {
  await using project = await Project.of(service("web", "no"));
  const scale = (replicas: number) => project.edit("web", ({ spec }) => ({ spec: { ...spec, replicas } }));
  project.registry.tags.set(image, 2);
  await scale(0);
  await scale(1);
  await project.reach("web", [2, 1]);
  await project.change<Pod>(refOf(await project.podOf("web")), (pod) => afterDeletion(pod, project.clock.wallMs()));
  await project.reach("web", [3, 1]);
  await project.exit("web", 1);
  expect(await project.codesOf("web")).toEqual([1]);
  await scale(0);
  await scale(1);
  await project.reach("web", [4, 1]);
  expect(project.registry.starts).toEqual(["main 1", "main 1", "main 1", "main 1"]);
});

test("an exit during a restart of the daemon counts", async () => {
  await using project = await Project.of(service("init", "no"));
  const { metadata, spec } = await project.podOf("init");
  const machine = project.machine(spec.nodeName ?? "");
  await Promise.all([machine.stopNode(), project.pass(1)]);
  machine.runtime.finish(metadata.uid ?? "", "main");
  machine.startNode();
  await project.pass(60);
  expect(project.runsOf("init")).toEqual([1, 0]);
});

test.each([
  ["from before the boot", { exitCode: 0 }, true],
  ["that the runtime has lost", { exitCode: 255 }, false],
  ["that a shutdown has stopped", { exitCode: 1, cause: "stopped" }, false],
] as const)("a run %s has not ended for good", (_, exit, isBeforeBoot) => {
  const { metadata, spec } = service("web", "no");
  const pod = { apiVersion: "v1", kind: "Pod", metadata, spec: spec.template.spec } as const;
  const run = { pod: "web", program: "main", run: 0, state: "exited", startedMs: 0, notes: [], ...exit } as const;
  expect(hasEnded(pod, { run, isStarted: false, isReady: false, notBeforeMs: 0 }, () => isBeforeBoot)).toBe(false);
});

test("an ended service outlasts its pod, and runs again with a new template", async () => {
  await using project = await Project.of(service("init", "no"));
  await project.exit("init", 0);
  await project.change(refOf(await project.podOf("init")), () => undefined);
  await project.pass(60);
  expect(project.runsOf("init")).toEqual([1, 0]);
  await project.edit("init", ({ spec }) => ({
    spec: { ...spec, template: { ...spec.template, spec: { ...spec.template.spec, hostname: "new" } } },
  }));
  expect([project.runsOf("init"), await project.codesOf("init")]).toEqual([[2, 1], []]);
  expect(await project.list("ReplicaSet")).toHaveLength(1);
});

test("a service runs again once a ReplicaSet from before its end is restored", async () => {
  await using project = await Project.of(service("web", "no"));
  const [saved] = await project.list<ReplicaSet>("ReplicaSet");
  expect(saved?.metadata.annotations).not.toHaveProperty([endedAnnotation]);
  await project.exit("web", 1);
  await project.apply(saved as ReplicaSet);
  await project.pass(10);
  expect([project.runsOf("web"), await project.codesOf("web")]).toEqual([[2, 1], []]);
});

test("a running pod gets a policy without a restart", async () => {
  await using project = await Project.of(service("init", undefined));
  await project.edit("init", ({ metadata }) => ({
    metadata: { ...metadata, annotations: { ...metadata.annotations, [restartAnnotation]: "no" } },
  }));
  await project.exit("init", 0);
  expect(project.runsOf("init")).toEqual([1, 0]);
});

test("a service waits for a dependency that cannot start, but not for one that is stopped or removed", async () => {
  const db = service("db", "always");
  const unplaced = { ...db.spec.template, spec: { ...db.spec.template.spec, nodeSelector: { disk: "none" } } };
  await using project = await Project.of(
    { ...db, spec: { ...db.spec, template: unplaced } },
    service("web", "always", "db"),
    service("proxy", "always", "gone"),
  );
  expect([project.runsOf("web"), project.runsOf("proxy")]).toEqual([
    [0, 0],
    [1, 1],
  ]);
  await project.edit("db", ({ spec }) => ({ spec: { ...spec, replicas: 0 } }));
  expect(project.runsOf("web")).toEqual([1, 1]);
});
