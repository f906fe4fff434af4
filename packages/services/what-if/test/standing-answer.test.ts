import { virtualClock } from "@revoada/fabric/memory";
import { sleep } from "@revoada/utils";
import { expect, test } from "vitest";
import { StandingAnswer } from "../src/risks/standing-answer.ts";

/** A prediction answers with the digest of its copy. */
function cluster(predictionMs = 1000) {
  const clock = virtualClock();
  const state = { version: 0, digest: "first", copies: 0, predictions: 0, warnings: 0, fails: false };
  const answer = new StandingAnswer({
    clock,
    logger: { warn: () => void (state.warnings += 1) },
    signal: new AbortController().signal,
    version: () => String(state.version),
    async copyState() {
      const { digest } = state;
      state.copies += 1;
      return {
        digest,
        async assess() {
          state.predictions += 1;
          await sleep(predictionMs, { clock });
          if (state.fails) throw new Error("out of memory");
          return { nodes: [digest], findings: [] };
        },
      };
    },
  });
  const get = async (waitMs = 3000) => {
    const [result] = await Promise.allSettled([answer.get(waitMs), clock.advanceAsync(waitMs)]);
    return result.status === "fulfilled" ? result.value?.nodes[0] : "failed";
  };
  const change = (digest: string) => Object.assign(state, { digest, version: state.version + 1 });
  return { answer, clock, state, get, change };
}

test("while nothing changes, ten minutes of questions cost one prediction and a copy every 30 s", async () => {
  const { state, get } = cluster();
  for (let round = 0; round < 60; round += 1) expect(await get(10_000)).toBe("first");
  expect(state).toMatchObject({ predictions: 1, copies: 20 });
});

test("after a change there is no answer until the new one is ready", async () => {
  const { get, change } = cluster();
  await get();
  change("second");
  expect([await get(100), await get()]).toEqual([undefined, "second"]);
});

test("a prediction that began before a change does not answer a question after it", async () => {
  const { get, change } = cluster();
  await get(100);
  change("second");
  expect(await get()).toBe("second");
});

test("a change without a write is found after 30 s", async () => {
  const { clock, state, get } = cluster();
  await get();
  state.digest = "less memory";
  await clock.advanceAsync(27_000);
  expect(await get()).toBe("less memory");
});

test("a failed prediction does not bring back the old answer, and is tried again", async () => {
  const { state, get, change } = cluster();
  await get();
  change("second");
  state.fails = true;
  expect(await get()).toBe("failed");
  state.fails = false;
  expect(await get()).toBe("second");
});

test("constant change takes a tenth of the time, after a burst", async () => {
  const { state, get, change } = cluster();
  for (let second = 0; second < 300; second += 1) {
    change(String(second));
    await get(1000);
  }
  expect(state.predictions).toBeGreaterThanOrEqual(30);
  expect(state.predictions).toBeLessThanOrEqual(37);
});

test("predictions of half a minute take less than a third of the time", async () => {
  const { state, get, change } = cluster(30_000);
  for (let round = 0; round < 180; round += 1) {
    change(String(round));
    await get(10_000);
  }
  expect(state.predictions).toBeLessThan(20);
});

test("a prediction that keeps failing after its callers have gone is logged once", async () => {
  const { state, get } = cluster();
  state.fails = true;
  for (let round = 0; round < 50; round += 1) await get(100);
  expect(state.predictions).toBeGreaterThan(2);
  expect(state.warnings).toBe(1);
});

test("changes are followed at once after a question, and every ten minutes while nobody asks", async () => {
  const { answer, clock, state, get, change } = cluster();
  const predictionsIn = async (minutes: number) => {
    const before = state.predictions;
    for (let minute = 0; minute < minutes; minute += 1) {
      change(String(state.version));
      await clock.advanceAsync(60_000);
    }
    return state.predictions - before;
  };
  await get();
  void answer.follow(() => true);
  expect([await predictionsIn(10), await predictionsIn(35)]).toEqual([10, 3]);
});
