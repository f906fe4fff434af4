import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  backups,
  Cluster,
  createNode,
  type NodeService,
  prescribedHomelab,
  prescribedSolo,
  processes,
  quorum3m,
  solo,
  workloads,
} from "@revoada/cluster";
import { identityFromSeed } from "@revoada/attest-blake3";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import type { Duty, Transport } from "@revoada/fabric";
import { memoryNetwork } from "@revoada/fabric/memory";
import { controlClient } from "@revoada/face-pure-raft";
import type { NodeLayers } from "@revoada/host/internal";
import { defaultPolicies, shapedTopology } from "@revoada/topology";
import { expect, onTestFinished, test, vi } from "vitest";

const raw = () => Cluster.builder().facePureRaft("raw");
const declaration = raw().strategy(prescribedSolo()).topology(solo()).declaration();
const ofThree = raw().strategy(prescribedHomelab()).topology(quorum3m()).declaration();
const lamp = { kind: "Lamp", name: "desk" };
const body = "{ apiVersion: v1, kind: Lamp, metadata: { name: desk } }";

const bills = { name: "app.bills", kind: "singleton", start: async () => new AsyncDisposableStack() };
const serviceWith = (members: object) => ({ name: "own", create: () => ({ start() {}, ...members }) });

function place() {
  const parent = mkdtempSync(join(tmpdir(), "revoada-test-"));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  return { directory: join(parent, "node"), listen: "127.0.0.1:0" };
}

test("a node resumes from its directory alone, and refuses another declaration", async () => {
  const where = place();
  await using first = await createNode({ ...where, bootstrap: true, declaration, name: "attic" });
  await first.cluster.apply({ format: "yaml", body });
  await first.stop();
  expect(await first.ended).toEqual({ reason: "stopped" });
  await expect(createNode({ ...where, declaration: ofThree })).rejects.toMatchObject({
    code: "CLUSTER_DECLARATION_MISMATCH",
  });
  await using second = await createNode(where);
  expect([second.name, (await second.cluster.get(lamp)).ref]).toEqual(["attic", lamp]);
  await second.stop();
  await using third = await createNode({ ...where, declaration });
  expect((await third.cluster.get(lamp)).ref).toEqual(lamp);
});

test.for([
  ["pass `bootstrap: true`", {}],
  ["pass `bootstrap: true`", { declaration }],
  ["pass `bootstrap: true`", { declaration, bootstrap: false, join: undefined }],
  ["and a `declaration`", { bootstrap: true }],
  ["no bootstrap together with join", { declaration, bootstrap: true, join: "rvd1nonsense" }],
  ["node.bootstrap", { declaration, bootstrap: "false" }],
  ["node.voteOnly", { declaration, voteOnly: "yes" }],
  ["node.restarts", { declaration, restarts: "no" }],
  ["keepRevision", { declaration, history: { keepRevision: 1 } }],
  ['app.bills.kind: expected one of "singleton"', { declaration, duties: [{ ...bills, kind: "Singleton" }] }],
  ["app.bills.kind", { declaration, duties: [{ ...bills, kind: undefined }] }],
  ["app.bills.revokeOnEviction", { declaration, duties: [{ ...bills, revokeOnEviction: "true" }] }],
  [
    "app.bills.kind",
    { declaration, bootstrap: true, services: [serviceWith({ duties: [{ ...bills, kind: "one" }] })] },
  ],
  ["service.valueBytes", { declaration, bootstrap: true, services: [serviceWith({ valueBytes: async () => 1 })] }],
  ["policy late.decide", { declaration, policies: [{ name: "late", async decide() {} }] }],
  ["raft", { declaration, layers: async () => ({ raft: () => undefined }) }],
  ["dataDir", { declaration, dataDir: "data" }],
  ["raft", { declaration, layers: { raft: () => undefined } }],
  ["a DNS label", { declaration, name: "Attic" }],
  ["zone", { declaration, zone: "" }],
  ["retention.eventMs", { declaration, retention: { eventMs: 0 } }],
  ["from 1 to 100", { declaration, retention: { incidents: 101 } }],
  ["each service once", { declaration, services: [workloads(), workloads()] }],
  ["token", { join: "rvd1nonsense" }],
] as const)("invalid options are refused with %j before the directory is made", async ([message, options]) => {
  const where = place();
  await expect(createNode({ ...where, ...(options as Record<string, unknown>) })).rejects.toThrow(message);
  expect(existsSync(where.directory)).toBe(false);
});

const { strategy, face, topology } = declaration;
test.for([
  [
    "strategy.placement.policy",
    () =>
      raw()
        .topology(topology)
        .strategy({ ...strategy, placement: { policy: "Spread" } as never })
        .declaration(),
  ],
  [
    "face.kind.protocol",
    () =>
      raw()
        .topology(topology)
        .strategy(strategy)
        .face({ ...face, kind: { protocol: "k8s" } as never })
        .declaration(),
  ],
  [
    "topology.validate",
    () =>
      raw()
        .strategy(strategy)
        .topology({ ...topology, validate: (async () => []) as never })
        .declaration(),
  ],
  ["workloads.network.mode", () => workloads({ network: { mode: "WireGuard" as never } })],
  ["processes.ownUser", () => processes({ ownUser: "false" as never })],
] as const)("a value that would be taken for another is refused at %s", ([path, make]) => {
  expect(make).toThrow(expect.objectContaining({ code: "FABRIC_INVALID_VALUE", path }));
});

test("the options of local nodes may come from an asynchronous function", async () => {
  const starting = raw()
    .strategy(strategy)
    .topology(topology)
    .nodeOptions(async () => ({ name: "Attic" }))
    .start();
  await expect(starting).rejects.toThrow("a DNS label");
});

test("a node with backups() refuses a repository while restic is missing, and stores nothing", async () => {
  const where = place();
  await using node = await createNode({
    ...where,
    bootstrap: true,
    declaration,
    services: [backups({ restic: "./no-restic" })],
  });
  await node.ready();
  const service = await node.backups();
  const repository = { location: `${where.directory}-backups`, password: "example" };
  await expect(service.configure({ repository })).rejects.toThrow("no-restic is not installed");
  expect((await service.status()).settings).toBeUndefined();
});

test("a service's problem fails health and shows in status, the overview and the metrics, until it is gone", async () => {
  const warning = { subject: "lamp", message: "the lamp flickers", failsHealth: false };
  const failure = { subject: "lamp", message: "the lamp is out", failsHealth: true };
  const problems = vi.fn<() => (typeof warning)[]>(() => [warning, failure]);
  const lamps: NodeService = { name: "lamps", create: () => ({ start: () => undefined, problems }) };
  const where = place();
  await using node = await createNode({
    ...where,
    bootstrap: true,
    declaration,
    services: [lamps],
    adminListen: "127.0.0.1:0",
  });
  await node.ready();
  await using control = await controlClient(join(where.directory, "control.sock"));
  const page = async (path: string) => (await fetch(`http://${node.status().admin}/${path}`)).text();
  expect(await control.call("health")).toMatchObject({ ok: false, problems: [warning, failure] });
  expect(node.status().problems).toEqual([warning, failure]);
  expect((await node.overview.health()).problems).toContain(failure.message);
  expect(await page("metrics")).toContain('revoada_health_problems{subject="lamp"} 1');
  expect(JSON.parse(await page("healthz"))).toMatchObject({ ok: true, problems: [warning, failure] });

  problems.mockReturnValue([warning]);
  expect(await control.call("health")).toMatchObject({ ok: true, problems: [warning] });
  expect(await page("metrics")).toContain('revoada_health_problems{subject="lamp"} 0');

  problems.mockImplementation(() => {
    throw new Error("no socket");
  });
  expect(await control.call("health")).toMatchObject({ ok: false, problems: [{ subject: "service" }] });
});

test("a misspelled option of a service or runtime is refused", () => {
  expect(() => workloads({ runtime: [] } as never)).toThrow("runtimes");
  expect(() => processes({ user: "root" } as never)).toThrow("ownUser");
});

test("a topology, a policy, a duty and a service that are passed as values run, and are disposed of", async () => {
  const steps = new Set<string>();
  const begin = (name: string) => (steps.add(name), { [Symbol.asyncDispose]: async () => void steps.delete(name) });
  const duty: Duty = { name: "test.duty", kind: "singleton", start: async () => begin("duty") };
  const service: NodeService = { name: "test", create: () => ({ start: ({ node }) => begin(node.name) }) };
  const decide = vi.fn<() => void>();
  await using cluster = await raw()
    .strategy(prescribedHomelab())
    .topology(shapedTopology({ name: "own", minNodes: 3, targetMasters: (eligible) => eligible }))
    .nodeOptions({ duties: [duty], services: [service], policies: [{ name: "test", decide }, ...defaultPolicies] })
    .start();
  await expect.poll(() => [...steps].toSorted()).toEqual(["duty", "node-1", "node-2", "node-3"]);
  expect(decide).toHaveBeenCalled();
  await cluster.shutdown();
  expect([...steps]).toEqual([]);
});

test("a replaced layer is used instead of the default", async () => {
  const network = memoryNetwork({ clock: systemClock(), random: systemRandom() });
  const made: Transport[] = [];
  const transport: NodeLayers["transport"] = ({ privateKey }) => {
    made.push(network.transport(identityFromSeed(privateKey).id));
    return made.at(-1)!;
  };
  await using cluster = await raw()
    .strategy(prescribedHomelab())
    .topology(quorum3m())
    .nodeOptions({ layers: { transport } })
    .start();
  await cluster.apply({ format: "yaml", body });
  expect(cluster.nodes.map((node) => node.status().listen)).toEqual(made.map((one) => one.listening()));
});

test("a founder that waits for others says so", async () => {
  await using node = await createNode({ ...place(), bootstrap: true, declaration: ofThree });
  await expect(node.ready({ timeoutMs: 0 })).rejects.toMatchObject({ code: "NODE_NOT_READY" });
});

test("a node starts itself again under its next key", async () => {
  await using cluster = await Cluster.startWith(ofThree);
  const node = cluster.nodes[2]!;
  const next = await node.rotateKey({ timeoutMs: 20_000 });
  await expect.poll(() => node.status()).toMatchObject({ id: next, replica: "voter" });
});

test("ready() rejects when the node stops while it waits for others", async () => {
  const node = await createNode({ ...place(), bootstrap: true, declaration: ofThree });
  const outcome = node.ready().catch((error: unknown) => error);
  await node.stop();
  expect(await outcome).toMatchObject({ code: "NODE_NOT_READY", message: expect.stringContaining("stopped") });
});

test.for([
  [30 * 86_400_000, /^the clock of cellar is 30 days ahead of the cluster's/],
  [-Date.UTC(2025, 0), /^the clock of cellar is \d+ days behind the cluster's/],
] as const)("a node that boots %i ms off uses the cluster's time, and is named", async ([errorMs, message]) => {
  await using first = await createNode({ ...place(), bootstrap: true, declaration: ofThree, name: "attic" });
  const clock = { ...systemClock(), wallMs: () => Date.now() + errorMs };
  await using second = await createNode({
    ...place(),
    join: await first.joinToken(),
    name: "cellar",
    layers: { clock },
  });
  await expect
    .poll(() => first.status().problems, { timeout: 20_000 })
    .toContainEqual({ subject: "clock", message: expect.stringMatching(message), failsHealth: true });
  await expect(second.cluster.apply({ format: "yaml", body })).rejects.toThrow("still forming");
  const { records } = await second.searchAudit({ verb: "apply" });
  expect(Math.abs(Date.parse(records[0]?.time ?? "") - Date.now())).toBeLessThan(60_000);
});
