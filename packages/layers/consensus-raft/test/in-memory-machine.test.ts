import { inMemoryMachine } from "@revoada/consensus-raft";
import type { StateMachine } from "@revoada/fabric";
import { stateMachineContract } from "@revoada/fabric/contract/consensus";
import { expect, test } from "vitest";

type Machine = StateMachine<string, string>;
type Fault = (sound: Machine, state: { text: string }) => Partial<Machine>;

function contract(fault?: Fault) {
  return stateMachineContract(() => {
    const state = { text: "" };
    const sound: Machine = inMemoryMachine({
      apply: (command) => (state.text += command),
      save: () => Buffer.from(state.text),
      load: (bytes) => void (state.text = Buffer.from(bytes).toString()),
    });
    return { machine: { ...sound, ...fault?.(sound, state) }, commands: ["São João", "🐦"], state: () => state };
  });
}

for (const { name, run } of contract()) test(name, run);

const faults: Record<string, Fault> = {
  "decodes each chunk by itself": (sound) => ({
    restore(position, chunks) {
      async function* decoded() {
        for await (const chunk of chunks) yield Buffer.from(Buffer.from(chunk).toString());
      }
      return sound.restore(position, decoded());
    },
  }),
  "clears its state before the snapshot has arrived": (sound, state) => ({
    restore(position, chunks) {
      state.text = "";
      return sound.restore(position, chunks);
    },
  }),
  "encodes its state only when the snapshot is read": (sound, state) => ({
    snapshot: async () => ({
      ...(await sound.snapshot()),
      async *chunks() {
        yield Buffer.from(state.text);
      },
    }),
  }),
  "merges a snapshot into its state": (sound, state) => ({
    async restore(position, chunks) {
      const before = state.text;
      await sound.restore(position, chunks);
      state.text += before.slice(state.text.length);
    },
  }),
  "forgets the configuration": (sound) => ({
    position: () => ({ index: sound.position().index, term: sound.position().term }),
  }),
  "depends on the size of batches": (sound, state) => ({
    apply(entries) {
      state.text += entries.length;
      return sound.apply(entries);
    },
  }),
};

test.each(Object.entries(faults))("a machine that %s fails one case of the contract", async (_, fault) => {
  const outcomes = await Promise.allSettled(contract(fault).map(({ run }) => run()));
  const failures = outcomes.filter(({ status }) => status === "rejected");
  expect(failures).toMatchObject([{ reason: { code: "CONTRACT_VIOLATED" } }]);
});
