import { runInNewContext } from "node:vm";
import { inMemoryMachine, type InMemoryState, raftHost, walLogStore } from "@revoada/consensus-raft";
import { expect, test } from "vitest";
import { ListMachine, type MemberOptions, textCodec, World } from "./support/replicas.ts";

const asMachine = (state: InMemoryState<string, string>) => inMemoryMachine(state) as unknown as ListMachine;
const invalid = (path: string) => ({ code: "FABRIC_INVALID_VALUE", path });

/** Each method takes a few turns, and `apply` fails for the command `bad`. */
function slowState(lines: string[]): InMemoryState<string, string> {
  return {
    async apply(line) {
      for (let turn = line.length; turn > 0; turn -= 1) await Promise.resolve();
      if (line === "bad") throw new Error("cannot apply");
      return String(lines.push(line));
    },
    save: async () => Buffer.from(JSON.stringify(lines)),
    async load(bytes) {
      await Promise.resolve();
      lines.splice(0, lines.length, ...(JSON.parse(Buffer.from(bytes).toString()) as string[]));
    },
  };
}

test("an asynchronous machine applies in order, answers with its results, and is saved and loaded", async () => {
  const world = new World();
  const { consensus } = await world.form([1], () => ({
    machine: asMachine(slowState([])),
    snapshotIntervalEntries: 1,
    limits: { trailingEntries: 0 },
  }));
  const committed = await world.run(Promise.all(["a long one", "b"].map((line) => consensus.propose(line))));
  expect(committed.map(({ result }) => result)).toEqual(["1", "2"]);
  await world.until(() => consensus.status().firstIndex > 1);
  const lines: string[] = [];
  const again = await world.start(1, { disk: world.kill(1).disk, machine: asMachine(slowState(lines)) });
  await world.run(again.consensus.readBarrier());
  expect(lines).toEqual(["a long one", "b"]);

  const machine = asMachine({ ...slowState([]), load: () => Promise.reject(new Error("cannot load")) });
  await expect(world.start(1, { disk: world.kill(1).disk, machine })).rejects.toThrow("cannot load");
});

/** Its promises are no instances of this realm's `Promise`, as with a promise library. */
function foreign(): ListMachine {
  const machine = asMachine(slowState([]));
  const Foreign = runInNewContext("Promise") as PromiseConstructor;
  const apply: ListMachine["apply"] = (...call) => Foreign.resolve(machine.apply(...call)) as never;
  return { ...(machine as object), apply } as ListMachine;
}

test.for<[string, MemberOptions]>([
  ["alone", {}],
  ["behind sessions", { sessions: {} }],
])("any thenable from apply is awaited, %s", async ([, options]) => {
  const world = new World();
  const { consensus } = await world.form([1], () => ({ ...options, machine: foreign() }));
  expect(await world.run(consensus.propose("a"))).toMatchObject({ result: "1" });
  await expect(world.run(consensus.propose("bad"))).rejects.toMatchObject({ code: "RAFT_OUTCOME_UNKNOWN" });
});

const eager = (): ListMachine =>
  Object.assign(new ListMachine(), {
    apply: (entries: readonly { kind: string }[]) =>
      entries.map(({ kind }) => (kind === "command" ? Promise.reject(new Error("cannot apply")) : undefined)),
  });

test.for<[string, () => MemberOptions]>([
  ["an apply that rejects", () => ({ machine: asMachine(slowState([])) })],
  ["an apply that rejects behind sessions", () => ({ machine: asMachine(slowState([])), sessions: {} })],
  ["promises in a batch's results", () => ({ machine: eager() })],
  ["promises in a batch's results behind sessions", () => ({ machine: eager(), sessions: {} })],
  [
    "a promise from decodeCommand",
    () => ({ codec: { ...textCodec, decodeCommand: () => Promise.resolve("") as never } }),
  ],
])("%s stops the replica, and the command is not acknowledged", async ([, options]) => {
  const world = new World();
  const { consensus } = await world.form([1], options);
  await expect(world.run(consensus.propose("bad"))).rejects.toMatchObject({ code: "RAFT_OUTCOME_UNKNOWN" });
  await expect(consensus.readBarrier()).rejects.toMatchObject({ cause: { code: "RAFT_MACHINE_FAILED" } });
});

test("a promise from mayPropose is no permission", async () => {
  const world = new World();
  await world.form([1, 2], () => ({ mayPropose: () => Promise.resolve(false) as never }));
  await expect(world.run(world.member(2).consensus.propose("a"))).rejects.toThrow("raft.mayPropose");
});

test.for<[string, object]>([
  ["raft", { electionTimeout: 500 }],
  ["raft.forward", { forward: "false" }],
  ["raft.leaseReads", { leaseReads: "off" }],
  ["raft.mayLead", { mayLead: async () => false }],
  ["codec.encodeResult", { codec: { ...textCodec, encodeResult: async () => new Uint8Array() } }],
  ["groupId", { groupId: "orders" }],
  ["sessions", { sessions: false }],
  ["sessions", { sessions: { maxSession: 1 } }],
  ["limits", { limits: { maxCommandSize: 1 } }],
  ["machine.durable", { machine: Object.assign(new ListMachine(), { durable: "false" }) }],
  ["machine.position", { machine: Object.assign(new ListMachine(), { position: async () => ({}) }) }],
])("a value that would be misread is refused at %s", async ([path, options]) => {
  await expect(new World().start(1, options)).rejects.toMatchObject(invalid(path));
});

test("a host and a log refuse options that they do not know", () => {
  expect(() => raftHost({ electionTimeout: 1 } as never)).toThrow(expect.objectContaining(invalid("raftHost")));
  expect(() => walLogStore({ dir: "log" } as never)).toThrow(expect.objectContaining(invalid("wal")));
});
