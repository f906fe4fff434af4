import { isFabricError } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { JoinRefusedError, JoinUnreachableError, NameTakenError } from "@revoada/formation/internal";
import { expect, test } from "vitest";
import { retryJoin } from "../src/start/retry-join.ts";

const notNow = new JoinRefusedError("no leader is known", { retryable: true });
const never = new JoinRefusedError();
const nobody = new JoinUnreachableError(["127.0.0.1:1"], undefined);

/** Joins against scripted answers, repeating the last. Returns the number of attempts and the outcome. */
async function asked(
  answers: readonly Error[],
  { isEarly = false, letIn = answers.length + 1, patienceMs = 30_000 } = {},
): Promise<{ readonly times: number; readonly ended: unknown; readonly tookMs: number }> {
  const clock = virtualClock();
  let times = 0;
  const ask = async (): Promise<string> => {
    times += 1;
    if (times >= letIn) return "let in";
    throw answers[Math.min(times, answers.length) - 1] ?? notNow;
  };
  const asking = retryJoin(ask, { clock, signal: new AbortController().signal, patienceMs, isEarly });
  const beganMs = clock.monotonicMs();
  const ended = await clock.run(asking).catch((error: unknown) => error);
  return { times, ended, tookMs: clock.monotonicMs() - beganMs };
}

test("a join is retried after a temporary refusal until it succeeds", async () => {
  expect(await asked([notNow, notNow])).toMatchObject({ times: 3, ended: "let in" });
});

test("a join fails immediately if it is permanently refused or reaches no node", async () => {
  expect(await asked([never])).toMatchObject({ times: 1, ended: never });
  expect(await asked([nobody])).toMatchObject({ times: 1, ended: nobody });
});

test("a join fails with the last error at its deadline", async () => {
  const { ended, tookMs } = await asked([notNow], { letIn: Infinity });
  expect(isFabricError(ended, "JOIN_REFUSED")).toBe(true);
  expect(tookMs).toBeGreaterThanOrEqual(30_000);
  expect(tookMs).toBeLessThan(31_000);
});

test("while the cluster may not exist yet, refusals and silence are retried but an invalid declaration is not", async () => {
  expect(await asked([never, nobody], { isEarly: true })).toMatchObject({ times: 3, ended: "let in" });
  const broken = new RangeError("no such thing");
  expect(await asked([broken], { isEarly: true })).toMatchObject({ times: 1, ended: broken });
});

test("a join waits longer for the name of a dead member, and not at all for that of a live one", async () => {
  const dead = new NameTakenError("not dead for long", true);
  const live = new NameTakenError("alive");
  expect(await asked([dead], { letIn: Number.POSITIVE_INFINITY })).toMatchObject({ ended: dead, tookMs: 60_000 });
  expect(await asked([live], { isEarly: true })).toMatchObject({ times: 1, ended: live });
});
