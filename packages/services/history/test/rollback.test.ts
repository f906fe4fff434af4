import { randomBytes } from "node:crypto";
import { FabricError } from "@revoada/fabric";
import type { ControllerWrite } from "@revoada/workload/internal/controller";
import {
  accessObject,
  type ConfigMap,
  type Deployment,
  emptyAccess,
  guardOf,
  type HistoryRequest,
  holdProject,
  type Job,
  leaseOf,
  openEntry,
  type Service,
  withGuard,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { claim } from "./fake-pool.ts";
import { ingress, job, namespace, own, record, secret, service } from "./project.ts";
import { World } from "./world.ts";

const first = [
  service("db"),
  service("web", { after: "db" }),
  service("cron"),
  job("migrate", "v1"),
  secret("one", "1"),
];

/** After an update under the same tags, which has removed `cron`, added `worker`, and whose migration has failed. */
async function afterBadUpdate(hasClaim = true): Promise<World> {
  const world = await World.start(record(), ...(hasClaim ? claim("pool") : []), ...first);
  await world.pool.create();
  await world.take();
  await world.remove(service("cron"), job("migrate", "v1"), secret("one", ""));
  world.agent.build = 2;
  const later = { version: "v2", after: "db" };
  await world.apply(service("web", later), service("worker", later), job("migrate", "bad"), secret("two", "2"));
  await world.settle(5_000);
  world.agent.starts.length = 0;
  world.agent.stops.length = 0;
  return world;
}

const startsOf = ({ agent }: World, after = 0) =>
  agent.starts
    .filter(({ revision }) => revision > after)
    .map(({ service: name, version, build }) => `${name} ${version} ${build}`)
    .toSorted();

/** The pods' containers with their versions, the Secrets, and how the migration has ended. */
async function stateOf(world: World): Promise<string> {
  const pods = await world.list<Pod>("Pod");
  const running = pods.map(
    ({ spec: { containers }, status }) => `${containers[0]?.name} ${containers[0]?.command?.[0]} ${status?.phase}`,
  );
  const outcome = (await world.get<Job>("Job", "migrate"))?.status?.conditions?.at(-1)?.type;
  return [...running.toSorted(), ...(await world.names("Secret")), outcome].join(", ");
}

const wholeBefore = "db v1 Running, migrate bad Failed, web v2 Running, worker v2 Running, two, Failed";
const wholeAfter = "cron v1 Running, db v1 Running, web v1 Running, one, Complete";

test.for([true, false])(
  "a rollback brings back services and digests, and its undo the update (claim: %s)",
  async (hasClaim) => {
    const world = await afterBadUpdate(hasClaim);
    const status = await world.rollBack(1);
    expect(status).toMatchObject({ phase: "Succeeded", point: 2, warnings: [] });
    expect(await stateOf(world)).toBe(wholeAfter);
    expect(startsOf(world)).toEqual(["cron v1 1", "db v1 1", "web v1 1"]);
    expect((await world.history())?.lastRollback).toMatchObject({ to: 1, undo: 2 });

    world.agent.starts.length = 0;
    world.agent.build = 3;
    expect(await world.rollBack(2)).toMatchObject({ phase: "Succeeded", point: 3 });
    expect(await stateOf(world)).toBe("db v1 Running, web v2 Running, worker v2 Running, two, Failed");
    expect(startsOf(world)).toEqual(["db v1 1", "web v2 2", "worker v2 2"]);
  },
);

test.for([true, false])("the leader can die at each write, and the next one finishes (claim: %s)", async (hasClaim) => {
  for (let write = 1; ; write += 1) {
    const world = await afterBadUpdate(hasClaim);
    world.diesAt = world.writes + write;
    const status = await world.rollBack(1);
    if (!world.hasLeader) world.elect();
    await world.settle(15_000);
    const commit = (await world.objects.get({ group: "apps", kind: "Deployment", namespace, name: "cron" }))
      ?.createRevision;
    expect([status?.phase, status?.point, await stateOf(world)], `write ${write}`).toEqual([
      "Succeeded",
      2,
      wholeAfter,
    ]);
    expect(startsOf(world, commit)).toEqual(["cron v1 1", "db v1 1", "web v1 1"]);
    const points = (await world.history())?.points ?? [];
    expect(points.map(({ obstacle, images }) => obstacle ?? images["web"]?.at(-1))).toEqual(["1", "2"]);
    if (world.writes < world.diesAt) return expect(write).toBeGreaterThan(15);
  }
});

test("without a next leader, the app runs wholly before or wholly after, and a late one does not go on", async () => {
  const seen = new Set<string>();
  for (let write = 1; !seen.has(wholeAfter); write += 2) {
    const world = await afterBadUpdate();
    world.diesAt = world.writes + write;
    const request = await world.submit({ action: "rollback", to: 1 });
    await world.settle(11 * 60_000);
    expect((await stateOf(world)).replace("one, two", "two")).toBeOneOf([wholeBefore, wholeAfter]);
    const status = await world.outcome(request);
    const state = await stateOf(world);
    expect([state, status?.code ?? status?.phase]).toBeOneOf([
      [wholeBefore, "HISTORY_EXPIRED"],
      [wholeAfter, "Succeeded"],
    ]);
    seen.add(state);
  }
  expect(seen.size).toBe(2);
});

test.for([true, false])(
  "a rollback that is displaced just before its commit does not commit (claim: %s)",
  async (hasClaim) => {
    const world = await afterBadUpdate(hasClaim);
    const times = { sinceMs: world.clock.wallMs(), renewedMs: world.clock.wallMs() };
    const successor = leaseOf(namespace, { id: "later", what: "compose up", who: "anna@laptop", ...times });
    world.beforeWrite = async ({ then }) => {
      if (then.some(({ key }) => Buffer.from(key).includes("Deployment"))) await world.apply(successor);
    };
    const status = await world.rollBack(1);
    expect(status).toMatchObject({ code: "HISTORY_EXPIRED", message: expect.stringContaining("anna@laptop") });
    // The successor may need the Secret that the rollback has brought back.
    expect((await stateOf(world)).replace("one, two", "two"), "two holders").toBe(wholeBefore);
  },
);

test.for(["lost", "deleted"])(
  "a rollback that waits for an image ends once its node or its request is %s",
  async (fate) => {
    const world = await afterBadUpdate();
    world.agent.isDeaf = true;
    const request = await world.submit({ action: "rollback", to: 1 });
    await world.settle();
    expect(await world.names("Lease")).toEqual(["revoada-compose"]);
    if (fate === "lost") world.member.isAlive = false;
    else await world.objects.write({ writes: [{ type: "delete", ref: request }] });
    await world.settle(500);
    const { status } = (await world.get<HistoryRequest>("HistoryRequest", request.name)) ?? {};
    if (fate === "lost") return expect(status?.message).toContain("node attic was lost while it got the image");
    world.agent.isDeaf = false;
    await world.settle(60_000);
    expect([await stateOf(world), await world.names("Lease")]).toEqual([wholeBefore, []]);
  },
);

test("a request without a lease names the command that has one, and does not end it", async () => {
  const world = await afterBadUpdate();
  const { signal } = new AbortController();
  await using up = await holdProject(world, namespace, { what: "compose up", who: "anna" }, { signal });
  const status = await world.rollBack(1);
  expect(status).toMatchObject({
    code: "COMPOSE_BUSY",
    message: expect.stringContaining("compose up (started by anna"),
  });
  expect([up.signal.aborted, await stateOf(world)]).toEqual([false, wholeBefore]);
});

test("a database stops after its clients, and no pod runs at the commit", async () => {
  const world = await afterBadUpdate();
  world.pool.beforeCommit = () =>
    expect([world.agent.stops.slice(4), world.agent.starts]).toEqual([["db stops", "db has stopped"], []]);
  expect(await world.rollBack(1)).toMatchObject({ phase: "Succeeded" });
});

test("a primary that fails before the commit delays the rollback", async () => {
  const world = await afterBadUpdate();
  world.pool.beforeCommit = () => {
    world.pool.beforeCommit = undefined;
    throw new FabricError("VOLUME_INTERRUPTED", "the volume has gone to another node", { retryable: true });
  };
  expect([(await world.rollBack(1))?.phase, await stateOf(world)]).toEqual(["Succeeded", wholeAfter]);
});

test("a rollback that fails at its commit leaves the app as it was, on its images", async () => {
  const world = await afterBadUpdate();
  world.agent.build = 3;
  world.pool.beforeCommit = () => Promise.reject(new FabricError("VOLUME_REFUSED", "the point has given way"));
  expect(await world.rollBack(1)).toMatchObject({ phase: "Failed", code: "VOLUME_REFUSED" });
  expect([await stateOf(world), startsOf(world)]).toEqual([wholeBefore, ["db v1 1", "web v2 2", "worker v2 2"]]);
  expect((await world.keys()).filter((key) => !key.startsWith("secret/"))).toEqual(["point/shop/1"]);
});

test("an image that cannot be had stops nothing", async () => {
  const world = await afterBadUpdate();
  world.agent.lostBuilds.add(1);
  expect(await world.rollBack(1)).toMatchObject({
    phase: "Failed",
    message: expect.stringContaining("the registry is off"),
  });
  expect([await stateOf(world), world.agent.stops]).toEqual([wholeBefore, []]);
});

test("a dry run lists the changes, and makes none", async () => {
  const world = await afterBadUpdate();
  const status = await world.rollBack(1, { dryRun: true });
  expect(status?.changes?.map(({ subject, action }) => `${subject}: ${action}`).toSorted()).toEqual([
    "claim data: bring back its files",
    "service cron: create",
    "service db: restart",
    "service migrate: set to ended",
    "service web: recreate with example.org/web:latest@sha256:111111111111",
    "service worker: remove",
  ]);
  expect([await stateOf(world), world.agent.stops, (await world.history())?.points.length]).toEqual([
    wholeBefore,
    [],
    1,
  ]);
});

test("services that were stopped or had ended stay so, and an unfinished migration runs again", async () => {
  const resting = [service("idle", { replicas: 0 }), service("seed", { restart: "no" }), job("migrate", "slow")];
  const world = await World.start(record(), ...resting);
  await world.take();
  await world.remove(...resting);
  world.agent.starts.length = 0;
  expect((await world.rollBack(1))?.warnings).toEqual(["migrate had not finished then, and runs again"]);
  expect([await world.names("Deployment"), startsOf(world)]).toEqual([["idle", "seed"], ["migrate slow 1"]]);
});

test.for([false, true])("Secrets beyond the limit of a transaction come back (created again: %s)", async (areBack) => {
  const files = Array.from({ length: 8 }, (_, at) =>
    own("v1", "Secret", `file-${at}`, { data: { file: randomBytes(700_000).toString("base64") } }),
  );
  const world = await World.start(record(), ...files);
  await world.take();
  await world.remove(...files);
  if (areBack) await world.apply(...files);
  expect(await world.rollBack(1)).toMatchObject({ phase: "Succeeded" });
  expect(await world.names("Secret")).toHaveLength(8);
});

test("the settings go back, except those of the claim and the address; Services keep their addresses", async () => {
  const published = (clusterIP: string, port: number) =>
    own("v1", "Service", "web", { spec: { clusterIP, ports: [{ port }] } });
  const world = await World.start(record({ size: "1Gi", "services.web.host": "a" }), published("10.96.0.20", 80));
  await world.take();
  await world.apply(
    record({ size: "2Gi", "max-loss": "1m", "services.web.check": "off" }),
    published("10.96.0.21", 81),
  );
  await world.rollBack(1);
  const flags = (await world.get<ConfigMap>("ConfigMap", "revoada-compose"))?.data?.["flags"];
  expect(JSON.parse(flags ?? "")).toEqual({ size: "2Gi", "max-loss": "1m", "services.web.host": "a" });
  expect((await world.get<Service>("Service", "web"))?.spec).toMatchObject({
    clusterIP: "10.96.0.21",
    ports: [{ port: 80 }],
  });
});

test("a host that another project has taken stays there", async () => {
  const world = await World.start(record(), ingress("a.example.org", "b.example.org"));
  await world.take();
  await world.remove(ingress());
  await world.apply({ ...ingress("b.example.org"), metadata: { name: "web", namespace: "other" } });
  expect((await world.rollBack(1))?.warnings).toEqual([
    "b.example.org now belongs to the namespace other, and stays there",
  ]);
  expect(await world.list("Ingress")).toMatchObject([{ spec: (ingress("a.example.org") as Service).spec }]);
});

const ofWeb = (object: KubernetesObject, annotations = {}): KubernetesObject => {
  const labels = { ...object.metadata.labels, "compose.revoada.dev/service": "web" };
  return { ...object, metadata: { ...object.metadata, labels, annotations } };
};
const backend = ofWeb(own("v1", "Service", "http", { spec: { clusterIP: "None" } }));
const paths = [{ pathType: "Prefix", path: "/", backend: { service: { name: "http", port: { number: 80 } } } }];
const route = own("networking.k8s.io/v1", "Ingress", "web", {
  spec: { rules: [{ host: "a.example.org", http: { paths } }] },
});
const guard = [{ name: "revoada-guard-1", type: "allow", options: { sourceRange: ["lan"] } }] as const;

test("a guard and an owner's annotation stay, also at a point from before them", async () => {
  const world = await World.start(record());
  await world.take();
  await world.apply(backend, ofWeb(route));
  await world.take();
  await world.apply(withGuard(backend, guard), ofWeb(route, { note: "mine" }));
  // The first point has no Ingress, so only the record has them then.
  for (const point of [1, 2]) await world.rollBack(point);
  expect(guardOf((await world.get("Service", "http")) ?? backend)).toEqual(guard);
  expect(await world.list("Ingress")).toMatchObject([
    { metadata: { annotations: { note: "mine" } }, spec: { ingressClassName: "traefik" } },
  ]);
});

test("a host comes back closed if a project that is down guards it by now", async () => {
  const world = await World.start(record(), backend, ofWeb(route));
  await world.take();
  await world.remove(backend);
  await world.remove(route);
  const services = { web: { ...openEntry, guard, hosts: ["a.example.org"] } };
  await world.apply(
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "renamed" } },
    accessObject("renamed", { ...emptyAccess, services }),
  );
  await world.rollBack(1);
  expect(guardOf((await world.get("Service", "http")) ?? backend)).toMatchObject([{ type: "closed" }]);
});

test("data outside the claim is named", async () => {
  const volumes = [{ name: "media", nfs: { server: "nas", path: "/media" } }];
  const world = await World.start(record(), service("web", { replicas: 0, pod: { volumes } }));
  await world.take();
  expect((await world.rollBack(1))?.warnings).toEqual([
    expect.stringContaining("the NFS share nas:/media of web is not rolled back"),
  ]);
});

test("a later program of somebody else is kept off the files, and an earlier one or a viewer is not", async () => {
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  const other = (name: string): KubernetesObject => {
    const template = { metadata: { labels: { name } }, spec: { containers: [{ name, image: name }], volumes } };
    const spec = { replicas: 1, selector: { matchLabels: { name } }, template };
    return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name, namespace }, spec } as Deployment;
  };
  const world = await World.start(record(), ...claim("pool"), other("earlier"));
  await world.pool.create();
  await world.take();
  const viewer = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "viewer", namespace, annotations: { "revoada.dev/history-point": "1" } },
    spec: {
      containers: [{ name: "look", image: "look" }],
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data", readOnly: true } }],
    },
  };
  await world.apply(other("later"), viewer);
  expect((await world.rollBack(1))?.warnings).toEqual([
    expect.stringContaining("deployment/later was created after that point"),
  ]);
  const replicas = (await world.list<Deployment>("Deployment")).map(
    ({ metadata, spec }) => `${metadata.name} ${spec.replicas}`,
  );
  expect(replicas.toSorted()).toEqual(["earlier 1", "later 0"]);
});

const inNamespace = (kind: string, name: string, spec: object) => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace },
  spec,
});
const restricted = { name: namespace, labels: { "pod-security.kubernetes.io/enforce": "restricted" } };

test.for<[string, KubernetesObject]>([
  ["violates PodSecurity", { apiVersion: "v1", kind: "Namespace", metadata: restricted }],
  [
    "count/deployments.apps is limited to 0",
    inNamespace("ResourceQuota", "few", { hard: { "count/deployments.apps": "0" } }),
  ],
  ["pods is limited to 0", inNamespace("ResourceQuota", "few", { hard: { pods: "0" } })],
  ["is not of this project", { ...secret("one", "mine"), metadata: { name: "one", namespace } }],
])("a rollback is refused: %s", async ([message, obstacle]) => {
  const world = await World.start(record(), service("web"), secret("one", "1"));
  await world.take();
  await world.remove(service("web"), secret("one", ""));
  await world.apply(obstacle);
  expect(await world.rollBack(1)).toMatchObject({ code: "HISTORY_REFUSED", message: expect.stringContaining(message) });
  expect(await world.names("Deployment")).toEqual([]);
});

test("policies and webhooks of today can refuse or change the objects of then, and see who asks", async () => {
  const world = await afterBadUpdate();
  let isStrict = true;
  const review = async ({ object, steps, user }: ControllerWrite) => {
    if (user?.name === "guest") return { refusal: "no guests" };
    if (object.kind !== "Secret" || steps[0]?.operation !== "CREATE") return {};
    const annotations = { checked: "yes" };
    return isStrict
      ? { refusal: "no Secrets" }
      : { mutated: { ...object, metadata: { ...object.metadata, annotations } } };
  };
  world.faces.push({
    admission: async () => ({ writeReviewer: () => ({ review }), dryRunReviewer: () => ({ review }) }),
  });
  await world.apply({
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingAdmissionPolicy",
    metadata: { name: "one" },
  });
  expect((await world.rollBack(1))?.message).toBe("the cluster refuses the Secret one: no Secrets");
  isStrict = false;
  expect((await world.rollBack(1, { user: { name: "guest", groups: [] } }))?.message).toContain("no guests");
  expect(world.agent.stops).toEqual([]);
  await world.rollBack(1);
  expect((await world.get("Secret", "one"))?.metadata.annotations).toEqual({ checked: "yes" });
});

test("a request that waited for a leader, or that only claims to have begun, does not run", async () => {
  const world = await afterBadUpdate();
  const claiming = await world.submit({ action: "rollback", to: 1 }, { status: { phase: "Running" } });
  expect(await world.outcome(claiming)).toMatchObject({ code: "HISTORY_EXPIRED" });
  world.kill();
  const late = await world.submit({ action: "rollback", to: 1 });
  await world.settle(61_000);
  expect([(await world.outcome(late))?.code, await stateOf(world)]).toEqual(["HISTORY_EXPIRED", wholeBefore]);
});

test("requests run one after the other, a malformed one fails, and all are deleted after an hour", async () => {
  const world = await afterBadUpdate();
  const specs = [
    { action: "rollback", to: 1 },
    { action: "rollback", to: 1, dry: true },
    { action: "take", reason: "manual" },
  ];
  const requests = [];
  for (const spec of specs) requests.push(await world.submit(spec));
  const outcomes = [];
  for (const request of requests) outcomes.push(await world.outcome(request));
  expect(outcomes).toMatchObject([{ point: 2 }, { code: "FABRIC_INVALID_VALUE" }, { point: 3 }]);
  await world.settle(3_600_000);
  expect(await world.names("HistoryRequest")).toEqual([]);
});

test("pods that do not pass the scheduler end a rollback before its commit", async () => {
  const world = await World.start(record(), service("web", { pod: { nodeName: "attic" } }));
  await world.take();
  expect(await world.rollBack(1)).toMatchObject({
    code: "HISTORY_REFUSED",
    message: expect.stringContaining("nodeName"),
  });
});

test("a rollback brings back the project's scheduled jobs, and removes later ones", async () => {
  const cronJob = (name: string, schedule: string) =>
    own("batch/v1", "CronJob", name, { spec: { schedule, jobTemplate: { spec: (job(name, "v1") as Job).spec } } });
  const world = await World.start(record(), service("web"), cronJob("dump", "0 3 1 7 *"));
  await world.take();
  await world.apply(cronJob("dump", "0 4 1 7 *"), cronJob("prune", "0 5 1 7 *"));
  await world.settle(5_000);
  expect(await world.rollBack(1)).toMatchObject({ phase: "Succeeded", warnings: [] });
  expect(await world.list("CronJob")).toMatchObject([{ metadata: { name: "dump" }, spec: { schedule: "0 3 1 7 *" } }]);
});

test("a scheduled job that a rollback creates again waits for its next time", async () => {
  const spec = { schedule: "0 * * * *", jobTemplate: { spec: (job("dump", "v1") as Job).spec } };
  const cronJob = own("batch/v1", "CronJob", "dump", { spec });
  const world = await World.start(record(), service("web"), cronJob);
  await world.take();
  await world.remove(cronJob);
  await world.settle(3_700_000);
  expect(await world.rollBack(1)).toMatchObject({ phase: "Succeeded" });
  await world.settle();
  expect([await world.names("CronJob"), await world.names("Job")]).toEqual([["dump"], []]);
});
