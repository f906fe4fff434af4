import {
  defineCall,
  defineCommand,
  defineRecord,
  defineService,
  holdLease,
  transact,
  validate,
} from "@revoada/service-kit";
import { TestCluster } from "@revoada/service-kit/testing";
import { expect, onTestFinished, test } from "vitest";

const place = { service: "test", key: "n" };
const counter = defineRecord<number>(place);
const ping = defineCall({ name: "ping" });
const relay = defineCall({ name: "relay" });
const plain = defineCommand({ name: "plain", summary: "takes nothing" });
const hidden = defineCommand({ name: "hidden" });
const greet = defineCommand({ name: "greet", input: (v) => v.strictObject({ who: v.string() }) });
const create = async (definition: unknown) => defineService("door", () => definition as never).create();

/** Node `a` leads, and lacks the service. */
async function start() {
  const service = defineService("test", () => ({
    calls: [
      ping.handle(() => Promise.reject(new Error("a bug"))),
      relay.handle((_input, { host }) => ping.askLeader(host)),
    ],
    methods: [plain.handle(() => 1), hidden.handle(() => 2), greet.handle(() => 3)],
  }));
  const cluster = await new TestCluster({ services: ({ name }) => (name === "a" ? [] : [service]) }).start();
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  return { a: cluster.node("a"), b: cluster.node("b") };
}

type Mistake = (node: Awaited<ReturnType<typeof start>>["b"]) => unknown;

test.each<[RegExp, Mistake]>([
  [/^door: .* got "runOn"/, () => create({ runOn: "leader" })],
  [/^door.runsOn: .* got "leeder"/, () => create({ runsOn: "leeder" })],
  [/^door: expected an object/, () => create(undefined)],
  [/^door.calls.0: .*handle/, () => create({ calls: [ping] })],
  [/^door.methods.0: .*handle/, () => create({ methods: [plain] })],
  [/^defineService.create: expected a function/, () => defineService("door", {} as never)],
  [/^defineCall.name: expected a string/, () => defineCall({} as never)],
  [/got "leaderOnly"/, () => defineCall({ name: "a", leaderOnly: true } as never)],
  [/^defineCall.isLeaderOnly: /, () => defineCall({ name: "a", isLeaderOnly: "true" } as never)],
  [/^defineCommand.restricted: /, () => defineCommand({ name: "a", restricted: "refused" } as never)],
  [/^defineRecord.key: /, () => defineRecord({ service: "a" } as never)],
  [/got "shema"/, () => defineRecord({ ...place, shema: 1 } as never)],
  [/got "verison"/, () => defineRecord({ ...place, verison: 2 } as never)],
  [/got "fense"/, ({ host }) => counter.update(host, () => 1, { fense: {} } as never)],
  [/got "fense"/, ({ host }) => transact(host, () => {}, { fense: {} } as never)],
  [/consistency: /, ({ host }) => counter.list(host, { consistency: "old" } as never)],
  [/got "ttl"/, ({ host }) => holdLease(host, { name: "a", ttl: 5 } as never)],
  [/got "timeout"/, ({ host }) => ping.askLeader(host, undefined, { timeout: 5 } as never)],
  [/got "hideValues"/, () => validate((v) => v.number(), 1, "n", { hideValues: true } as never)],
  [/^ping.askLeader: expected the host/, () => ping.askLeader(undefined as never)],
  [/^test\/n.read: expected the host/, () => counter.get(undefined as never)],
  [/^test\/n.update: expected the host/, () => counter.update((() => 1) as never, undefined as never)],
  [/^holdLease: expected the host/, () => holdLease({ name: "a" } as never, undefined as never)],
  [/must not be async/, ({ host }) => counter.update(host, (async () => 1) as never)],
  [/^greet.woh: no such field/, ({ control }) => control.call("greet", { woh: "a" })],
  [/^plain takes no parameters/, ({ control }) => control.call("plain", { x: 1 })],
])("a mistake is refused with %s", async (message, mistake) => {
  await expect(Promise.try(mistake, (await start()).b)).rejects.toMatchObject({
    code: "FABRIC_INVALID_VALUE",
    message: expect.stringMatching(message),
  });
});

test("a command without input accepts no parameters, and any if it has no summary", async () => {
  const { control } = (await start()).b;
  expect(await plain.call(control)).toBe(1);
  expect(await control.call("hidden", { x: 1 })).toBe(2);
});

test("a missing service and a failed handler name their node", async () => {
  const { a, b } = await start();
  const missing = {
    code: "TRANSPORT_UNSUPPORTED",
    message: expect.stringMatching(/^node a does not offer ping. Install/),
  };
  await expect(ping.askLeader(b.host)).rejects.toMatchObject(missing);
  await expect(ping.askLeader(a.host)).rejects.toMatchObject(missing);
  await expect(relay.ask(a.host, b.id)).rejects.toMatchObject(missing);
  await expect(ping.ask(a.host, b.id)).rejects.toMatchObject({
    code: "TRANSPORT_HANDLER_FAILED",
    message: "the handler of ping failed on node b. The log of that node says why",
  });
});
