import { FabricError, type NodeId } from "@revoada/fabric";
import { sleep } from "@revoada/fabric/util";
import { type CallHandler, defineCall, defineService } from "@revoada/service-kit";
import { TestCluster } from "@revoada/service-kit/testing";
import { expect, expectTypeOf, onTestFinished, test } from "vitest";

const greet = defineCall({
  name: "greet",
  input: (v) => v.object({ who: v.pipe(v.string(), v.maxLength(5)), times: v.optional(v.number(), 1) }),
  output: (v) => v.string(),
});
const greeter = greet.handle(({ who, times }, { host, peer }) => `${who} ${times} from ${peer} to ${host.node.name}`);
const lead = defineCall({ name: "lead", isLeaderOnly: true, output: (v) => v.string() });

async function start(...calls: CallHandler[]) {
  const services = [defineService("test", () => ({ calls }))];
  const cluster = await new TestCluster({ services, workers: ["w"] }).start();
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  return { cluster, a: cluster.node("a"), b: cluster.node("b"), w: cluster.node("w") };
}

test("a node asks another or itself, with the types of the schemas", async () => {
  const { a, b } = await start(greeter);
  const answer = await greet.ask(a.host, b.id, { who: "ann" });
  expectTypeOf(answer).toEqualTypeOf<string>();
  expect(answer).toBe("ann 1 from a to b");
  expect(await greet.ask(a.host, a.id, { who: "ann", times: 2 })).toBe("ann 2 from a to a");
  // @ts-expect-error The input lacks a field.
  await expect(greet.ask(a.host, b.id, {})).rejects.toMatchObject({
    code: "FABRIC_INVALID_VALUE",
    message: "greet.who: is missing",
  });
});

test("bytes that are no JSON, and an answer of the wrong shape, are refused", async () => {
  const { a, b } = await start(greet.handle(() => 7 as never));
  await expect(greet.ask(a.host, b.id, { who: "ann" })).rejects.toThrow("greet.answer: expected string, got 7");
  await expect(a.host.transport.request(b.id, greeter.protocol, Buffer.from("s3cret"))).rejects.toThrow(
    /^expected JSON, got 6 other bytes$/,
  );
});

test("a restricted node is refused, unless the call allows it", async () => {
  const open = defineCall({ name: "open", restricted: "allow" });
  const { a, w } = await start(
    greeter,
    open.handle(() => undefined),
  );
  await expect(greet.ask(w.host, a.id, { who: "ann" })).rejects.toMatchObject({ code: "CLUSTER_NODE_RESTRICTED" });
  expect(await open.ask(w.host, a.id)).toBeUndefined();
});

test("a handler's error arrives with its code", async () => {
  const { a, b } = await start(lead.handle(() => Promise.reject(new FabricError("X_Y", "no", { retryable: true }))));
  await expect(lead.ask(b.host, a.id)).rejects.toMatchObject({ code: "X_Y", message: "no", retryable: true });
});

test.for(["a", "b"])("a handler on %s that hangs ends in a timeout", async (name) => {
  const { cluster, a } = await start(greet.handle((_input, { host }) => sleep(60_000, host).then(() => "late")));
  const asking = greet.ask(a.host, name as NodeId, { who: "ann" }, { timeoutMs: 500 });
  await expect(cluster.clock.run(asking)).rejects.toMatchObject({ code: "TRANSPORT_TIMEOUT" });
});

test("a call to the leader waits through an election, and gives up without one", async () => {
  const { cluster, a, b } = await start(lead.handle((_input, { host }) => host.node.name));
  await expect(lead.ask(a.host, b.id)).rejects.toMatchObject({ code: "SERVICE_NOT_LEADER" });
  a.crash();
  await expect(cluster.clock.run(lead.askLeader(b.host))).rejects.toMatchObject({ code: "SERVICE_NO_LEADER" });
  cluster.clock.schedule(2_000, () => cluster.elect("c"));
  expect(await cluster.clock.run(lead.askLeader(b.host))).toBe("c");
});

test("a call to the leader is not repeated after a lost answer, or after the handler's own call has failed", async () => {
  let runs = 0;
  const { cluster, b } = await start(
    lead.handle(async (_input, { host }) => {
      runs += 1;
      return runs === 1 ? "" : greet.ask(host, "gone" as NodeId, { who: "ann" });
    }),
  );
  cluster.losesAnswer = () => true;
  await expect(cluster.clock.run(lead.askLeader(b.host))).rejects.toMatchObject({ code: "TRANSPORT_CLOSED" });
  await expect(cluster.clock.run(lead.askLeader(b.host))).rejects.toMatchObject({ code: "SERVICE_CALL_FAILED" });
  expect(runs).toBe(2);
});

test("calls share a protocol by their verbs, and a stream may join them", async () => {
  const protocol = { name: "/shared/1", channel: "gossip" } as const;
  const double = defineCall({
    name: "d",
    protocol,
    verb: "double",
    input: (v) => v.strictObject({ n: v.number() }),
    output: (v) => v.number(),
  });
  const zero = defineCall({ name: "z", protocol, verb: "zero", output: (v) => v.number() });
  const stream: CallHandler = { protocol, bind: () => ({ onStream: (duplex) => duplex.send(Uint8Array.of(7)) }) };
  const { a, b } = await start(
    double.handle(({ n }) => 2 * n),
    zero.handle(() => 0),
    stream,
  );
  const send = async (text: string) =>
    Buffer.from(await a.host.transport.request(b.id, protocol, Buffer.from(text))).toString();
  expect([await double.ask(a.host, b.id, { n: 2 }), await zero.ask(a.host, b.id)]).toEqual([4, 0]);
  expect(await send('{"verb":"double","n":4}')).toBe("8");
  await expect(send('{"verb":"halve"}')).rejects.toThrow('verb: expected one of double, zero, got "halve"');
  expect(await Array.fromAsync((await a.host.transport.open(b.id, protocol)).receive())).toEqual([Uint8Array.of(7)]);
});
