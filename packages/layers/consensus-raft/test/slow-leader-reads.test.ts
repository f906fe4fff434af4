import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { type ReadDependencies, Reads } from "../src/driver/reads.ts";

test("a follower's read succeeds although each answer of the leader takes longer than an election timeout", async () => {
  const clock = virtualClock();
  const answerMs = 400;
  const timeouts: number[] = [];
  const reads = new Reads({
    clock,
    electionTimeoutMs: 150,
    leaderWaitMs: 1_000,
    readTimeoutMs: 10_000,
    maxPendingReads: 1,
    watch: () => undefined,
    slowSyncMs: () => undefined,
    isLeader: () => false,
    hasLeader: () => true,
    leader: () => "leader",
    appliedIndex: () => 7,
    forwardRead: (_to: string, timeoutMs: number) =>
      new Promise((resolve, reject) => {
        timeouts.push(timeoutMs);
        clock.schedule(answerMs, () => resolve(7));
        clock.schedule(timeoutMs, () => reject(new Error("timed out")));
      }),
  } as unknown as ReadDependencies);
  const sweep = (): void => {
    reads.sweep();
    clock.schedule(30, sweep);
  };
  sweep();
  expect(await clock.run(reads.wait({}), { withinMs: 3_000 })).toBe(7);
  // A lost leader is still given up soon.
  expect(timeouts.slice(0, 3)).toEqual([150, 150, 150]);
});
