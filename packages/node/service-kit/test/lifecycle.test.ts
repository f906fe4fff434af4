import type { ServiceHost } from "@revoada/fabric";
import { sleep } from "@revoada/fabric/util";
import { defineCall, defineRecord, defineService, type ServiceDefinition } from "@revoada/service-kit";
import { TestCluster } from "@revoada/service-kit/testing";
import { expect, onTestFinished, test } from "vitest";

async function start(definition: ServiceDefinition) {
  const events: string[] = [];
  const run = async (host: ServiceHost): Promise<void> => {
    events.push(`+${host.node.name}`);
    await sleep(Infinity, host);
    events.push(`-${host.node.name}`);
  };
  const cluster = new TestCluster({
    services: [defineService("test", () => ({ run, ...definition }))],
    workers: ["w"],
  });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  await cluster.start();
  const pass = async (): Promise<string> => cluster.pass(1_000).then(() => events.splice(0).join(" "));
  return { cluster, pass };
}

test.for([
  ["every-node", "+a +b +c +w"],
  ["replicas", "+a +b +c"],
  ["leader", "+a"],
] as const)("work for %s starts on those nodes", async ([runsOn, events]) => {
  expect(await (await start({ runsOn })).pass()).toBe(events);
});

test("the leader's work follows elections, the quorum and restarts", async () => {
  const { cluster, pass } = await start({ runsOn: "leader" });
  await pass();
  cluster.elect("b");
  expect((await pass()).split(" ").toSorted()).toEqual(["+b", "-a"].toSorted());
  cluster.setQuorum(false);
  cluster.setQuorum(true);
  expect(await pass()).toBe("-b +b");
  await cluster.leader.stop();
  await cluster.leader.start();
  expect(await pass()).toBe("-b +b");
});

test("work waits for its first use without a timer", async () => {
  const settings = defineRecord({ service: "test", key: "settings" });
  const { cluster, pass } = await start({ runsOn: "leader", untilUsed: (host) => settings.untilStored(host) });
  expect([await pass(), cluster.clock.pending()]).toEqual(["", 0]);
  await settings.update(cluster.node("c").host, () => true);
  expect(await pass()).toBe("+a");
});

test("work that fails is repeated and reported, and work that is done is not repeated", async () => {
  let runs = 0;
  const run = async (): Promise<void> => {
    runs += 1;
    if (runs < 15) throw new Error("the door is stuck");
  };
  const { cluster } = await start({ runsOn: "leader", run });
  await cluster.pass(300_000);
  expect(runs).toBe(15);
  expect(cluster.logs.filter(({ level }) => level === "error")).toMatchObject([
    { node: "a", fields: { layer: "test", task: "the service test fails" } },
  ]);
});

test("a stop does not wait long for work that hangs", async () => {
  const { cluster } = await start({ run: () => new Promise(() => {}) });
  await cluster.clock.run(cluster.leader.stop(), { withinMs: 1_000 });
  expect(cluster.leader.isAlive).toBe(false);
});

test("a start that fails releases what it has taken", async () => {
  const ping = defineCall({ name: "ping" }).handle(() => undefined);
  let state = "";
  const open = ({ signal }: ServiceHost): AsyncDisposable => ({
    [Symbol.asyncDispose]: async () => void (state = `released, aborted: ${signal.aborted}`),
  });
  await expect(start({ start: open, calls: [ping, ping] })).rejects.toMatchObject({
    code: "TRANSPORT_DUPLICATE_PROTOCOL",
  });
  expect(state).toBe("released, aborted: true");
});
