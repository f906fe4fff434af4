import { once } from "node:events";
import type { AgentAccess, ClusterId, ClusterOverview } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { expect, test } from "vitest";
import { anna, TestPage } from "./support.ts";

/** All that anna must not see has `hidden` in its name. */
const pods = [
  { namespace: "team", name: "web" },
  { namespace: "hidden", name: "hidden-pod" },
  { namespace: "team", name: "hidden-task", annotations: { "revoada.dev/worker": "nomad" } },
];
const overview: ClusterOverview = {
  health: async () => ({ clusterId: "c" as ClusterId, condition: "degraded", problems: ["hidden/data was skipped"] }),
  incidents: async () => [
    {
      ...{ id: "1", nodes: [], blocks: [] },
      kind: "node",
      state: "over",
      programs: pods.map(({ namespace, name }) => ({ namespace, name, pod: name, state: "kept" })),
      volumes: [{ namespace: "hidden", name: "data", node: "node-1", failedOverMs: 1, lostWritesMs: 1 }],
    },
  ],
  risks: async () => ({
    state: "at-risk",
    summary: "1 risk",
    nodes: ["node-1"],
    risks: [{ id: "volume/hidden/data", nodes: ["node-1"], message: "hidden", remedy: "", isAccepted: false }],
  }),
  evidence: async () => Uint8Array.of(1),
  backup: async () => ({ problem: "hidden" }),
  addresses: async () => [{ address: "192.0.2.1", users: ["team/web", "hidden/web"], problem: "hidden" }],
  volumes: async () =>
    ["team", "hidden"].map((namespace) => ({ namespace, name: "data", state: "bound", users: ["web", "hidden-task"] })),
};
const agents: AgentAccess = {
  open: async (_node, _call, { signal }) => ({
    send: async () => undefined,
    [Symbol.asyncDispose]: async () => undefined,
    async *receive() {
      yield { channel: "stdout", bytes: Buffer.from("hello\n") };
      await once(signal!, "abort");
    },
  }),
};

async function populated(page = new TestPage({ overview, agents })): Promise<TestPage> {
  const containers = [{ name: "main", command: ["confidential"], env: [{ name: "KEY", value: "confidential" }] }];
  for (const { annotations, ...place } of pods) {
    const metadata = { annotations: { note: "confidential", ...annotations } };
    await page.put({ kind: "Pod", ...place }, { metadata, spec: { nodeName: "node-1", containers } });
    await page.put({ kind: "Event", ...place }, { involvedObject: { kind: "Pod", ...place }, message: place.name });
  }
  await page.put({ group: "systemd.revoada.dev", kind: "Unit", name: "hidden.service" }, { status: "malformed" });
  await page.allow(["*"], "team");
  return page.start();
}

test("an administrator gets all programs, without their commands, variables and annotations", async () => {
  const tables = await (await populated()).tables();
  expect(tables.programs.map(({ name }) => name).toSorted()).toEqual([
    "hidden-pod",
    "hidden-task",
    "hidden.service",
    "web",
  ]);
  expect(tables.summary[0]?.risks?.risks).toHaveLength(1);
  expect(JSON.stringify(tables)).not.toContain("confidential");
});

test("a namespace's user gets nothing of machines, other namespaces or other faces", async () => {
  const page = await populated();
  const tables = await page.tables(anna);
  expect(tables).toMatchObject({
    machines: [],
    incidents: [],
    programs: [{ name: "web" }],
    volumes: [{ users: ["web"] }],
    addresses: [{ users: ["team/web"] }],
  });
  expect(JSON.stringify(tables)).not.toContain("hidden");
  const session = await page.logIn(anna);
  for (const pod of ["hidden/hidden-pod", "team/hidden-task", "hidden/absent"])
    expect((await page.ask(`logs?pod=${pod}&container=main`, session)).status).toBe(403);
  const events = async (id: string) =>
    (await (await page.stream(`events?program=${id}`, session))("tables"))["events"]?.put;
  expect(await events("kubernetes/Pod/team/web")).toMatchObject([{ message: "web" }]);
  expect(await events("kubernetes/Pod/hidden/hidden-pod")).toEqual([]);
});

test("the right to list nodes shows incidents with only the user's own programs", async () => {
  const page = await populated();
  await page.allow(["nodes"]);
  const tables = await page.tables(anna);
  expect(tables).toMatchObject({ machines: [{ name: "node-1" }], incidents: [{ programs: [{ name: "web" }] }] });
  expect(JSON.stringify(tables)).not.toContain("hidden");
});

test("the right to list volumes shows that backups fail, and not why", async () => {
  const page = await populated();
  await page.allow(["persistentvolumes"]);
  const tables = await page.tables(anna);
  expect(tables.summary[0]?.backup?.problem).toContain("attention");
  expect(JSON.stringify(tables)).not.toContain("hidden");
  expect((await page.tables()).summary[0]?.backup?.problem).toBe("hidden");
});

test("a flood of output is read at a limited rate, and the page is told", async () => {
  let frames = 0;
  const open: AgentAccess["open"] = async (...call) => ({
    ...(await agents.open(...call)),
    async *receive() {
      while (call[1].verb === "logs" && frames++ < 100)
        yield { channel: "stdout", bytes: Buffer.alloc(64 * 1024, "x") };
    },
  });
  const clock = { ...systemClock(), monotonicMs: () => 0, schedule: () => () => undefined };
  const page = await populated(new TestPage({ agents: { open }, clock }));
  const logs = await page.stream("logs?pod=team/web&container=main", await page.logIn());
  await logs("isBehind");
  expect(frames).toBe(8);
});

test("a role that is taken away removes rows from an open page and ends its logs", async () => {
  const page = await populated();
  const session = await page.logIn(anna);
  const cluster = await page.stream("cluster", session);
  const logs = await page.stream("logs?pod=team/web&container=main", session);
  await cluster("tables");
  expect(await logs("text")).toBe("hello\n");
  await page.allow([], "team");
  expect(await cluster("tables")).toMatchObject({ instances: { gone: ["team/web"] } });
  expect(await logs("error")).toMatchObject({ status: 403 });
});
