import { virtualClock } from "@revoada/fabric/memory";
import type { WitnessAnswer } from "@revoada/utils/runtime";
import { WitnessedNodes } from "@revoada/workload";
import { expect, test } from "vitest";
import { TestNodes } from "./support.ts";

function watch({ voters = 3, unheard = [] as string[] } = {}) {
  const clock = virtualClock();
  const names = ["a", "b", "c", "d", "e"];
  const nodes = new TestNodes(names.map((name, at) => ({ name, isVoter: at < voters })));
  for (const name of unheard) nodes.set(name, { isAlive: false });
  const state = { answer: "silent" as WitnessAnswer, questions: 0 };
  const ask = async () => ((state.questions += 1), state.answer);
  const witnessed = new WitnessedNodes({ nodes, ask, restartMs: () => 30_000, clock });
  const set = (isAlive: boolean, ...some: string[]) => some.forEach((name) => nodes.set(name, { isAlive }));
  /** The silence of a node after some seconds. */
  const after = async (seconds: number, name: string) => {
    await clock.advanceAsync(seconds * 1000);
    return witnessed.list().find((one) => one.name === name)?.silence;
  };
  return { state, set, after };
}

test("a machine that answers is restarting, and is lost three seconds after its last answer", async () => {
  const { state, set, after } = watch();
  state.answer = "running";
  set(false, "d");
  expect(await after(10, "d")).toBe("restarting");
  state.answer = "silent";
  expect([await after(2.5, "d"), await after(1, "d")]).toEqual(["restarting", undefined]);
});

test("a lost node is asked no more, and stays lost through an outage", async () => {
  const { state, set, after } = watch();
  state.answer = "refused";
  set(false, "d");
  expect(await after(0, "d")).toBeUndefined();
  await after(60, "d");
  expect(state.questions).toBe(1);
  set(false, "b", "c");
  expect(await after(1, "d")).toBeUndefined();
});

test("no node is lost while a majority of the voters is silent, nor for five seconds afterwards", async () => {
  const { set, after } = watch();
  set(false, "b", "c", "d");
  expect(await after(600, "d")).toBe("undecided");
  set(true, "b");
  expect([await after(4.5, "d"), await after(1, "d")]).toEqual(["undecided", undefined]);
});

test("a sole voter that hears none of its workers waits for the restart period", async () => {
  const { set, after } = watch({ voters: 1 });
  set(false, "b", "c", "d", "e");
  expect([await after(29, "d"), await after(7, "d")]).toEqual(["undecided", undefined]);
});

test("a node that was not heard before this process started has five seconds", async () => {
  const { after } = watch({ voters: 1, unheard: ["d"] });
  expect([await after(4.5, "d"), await after(1, "d")]).toEqual(["undecided", undefined]);
});
