import { catalog, catalogMachine, memoryStore } from "@revoada/catalog";
import type { ApplyContext } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { decodeCommand } from "../src/core/command.ts";
import { put } from "./support.ts";

/** Compacts 3,500 changes in four steps that take `stepMs` each, and returns when the steps started. */
async function stepTimes({ stepMs, changesPerStep }: { stepMs: number; changesPerStep: number }): Promise<number[]> {
  const machine = catalogMachine();
  const store = memoryStore();
  const clock = virtualClock();
  const times: number[] = [];
  const write = (count: number) =>
    front.txn({ compare: [], then: Array.from({ length: count }, (_, at) => put(`key-${at}`, "value")), else: [] });
  const propose = async (command: Uint8Array): Promise<Uint8Array> => {
    if (decodeCommand(command)?.type === "compact") {
      times.push(clock.monotonicMs());
      await write(changesPerStep);
      await new Promise<void>((resolve) => clock.schedule(stepMs, resolve));
    }
    const context = { index: 1, term: 1, timeMs: 0, writable: true } as ApplyContext;
    const result = store.transact((transaction) => machine.apply(transaction, command, context));
    machine.committed();
    return result;
  };
  using front = catalog({ machine, store, clock, propose, readBarrier: async () => {} });
  for (let round = 0; round < 35; round++) await write(100);
  await clock.run(front.compact(front.revision()));
  return times.map((time) => time - times[0]!);
}

test("with few writes, compaction pauses for twice as long as a step takes", async () => {
  expect(await stepTimes({ stepMs: 10, changesPerStep: 1 })).toEqual([0, 30, 60, 90]);
});

test("after a slow step, compaction pauses for at most 100 ms", async () => {
  expect(await stepTimes({ stepMs: 1_000, changesPerStep: 1 })).toEqual([0, 1_100, 2_200, 3_300]);
});

test("with many changed keys, compaction does not pause", async () => {
  expect(await stepTimes({ stepMs: 10, changesPerStep: 300 })).toEqual([0, 10, 20, 30]);
});
