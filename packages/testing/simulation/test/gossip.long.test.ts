import {
  gossipEvents,
  idealRounds,
  measureIdle,
  measureSpread,
  realSignatures,
  runGossipSeed,
  settledWorld,
  zeroCounts,
} from "@revoada/simulation";
import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";

test(
  "1,000 nodes receive an update within 1.5 times the ideal, also while three frames in ten are lost",
  { timeout: 240_000 },
  () => {
    const world = settledWorld({ seed: 1, nodes: 1_000 }, 400);
    // Both throw if it takes longer or any node is declared dead.
    for (const loss of [0, 0.3]) {
      const { rounds, idealRounds: ideal } = measureSpread(world, loss, 1);
      expect(rounds.every((each) => each > 0)).toBe(true);
      expect(ideal.every((each) => each >= 5)).toBe(true);
    }
  },
);

test("the ideal grows by a few rounds per tenfold size, and with frame loss", () => {
  const random = seededRandom("ideal");
  const mean = (nodes: number, loss: number): number =>
    Array.from({ length: 10 }, () => idealRounds(nodes, loss, random)).reduce((sum, each) => sum + each, 0) / 10;
  const hundred = mean(100, 0);
  const thousand = mean(1_000, 0);
  const lossy = mean(1_000, 0.3);
  expect(hundred).toBeGreaterThanOrEqual(3);
  expect(thousand).toBeGreaterThan(hundred);
  expect(lossy).toBeGreaterThan(thousand);
  expect(lossy).toBeLessThan(12);
});

test("idle traffic per node does not grow with the cluster", { timeout: 60_000 }, () => {
  const [few, many] = [10, 200].map((nodes) => measureIdle(settledWorld({ seed: 3, nodes })));
  expect(few?.livenessBytes).toBeGreaterThan(0);
  expect(many?.livenessBytes).toBeLessThan(1.15 * (few?.livenessBytes ?? 0));
  expect(many?.stateBytes).toBeLessThan(1.15 * (few?.stateBytes ?? 0));
});

test("a run of forty nodes is deterministic and covers every event without a violation", { timeout: 120_000 }, () => {
  const first = runGossipSeed({ seed: 1, nodes: 40, keys: 2 });
  expect(first.violation).toBeUndefined();
  expect(zeroCounts(first.totals)).toEqual([]);
  const second = runGossipSeed({ seed: 1, nodes: 40, keys: 2 });
  expect(second.traceHash).toBe(first.traceHash);
  expect(second.totals).toEqual(first.totals);
  expect(runGossipSeed({ seed: 2, nodes: 40, keys: 1, losses: [0] }).traceHash).not.toBe(first.traceHash);
});

test("a world with real signatures violates no invariant", { timeout: 120_000 }, () => {
  const { violation, totals } = runGossipSeed({ seed: 5, nodes: 16, keys: 2, signatures: realSignatures() });
  expect(violation).toBeUndefined();
  expect(gossipEvents.filter((event) => totals[event] === 0)).toEqual([]);
});

test("a world is the same whether each frame is read from its bytes or one in 64", { timeout: 60_000 }, () => {
  const [all, few] = [1, 64].map((readsEvery) =>
    runGossipSeed({ seed: 4, nodes: 30, keys: 1, losses: [0.3], readsEvery }),
  );
  expect(few?.traceHash).toBe(all?.traceHash);
  expect(few?.totals).toEqual(all?.totals);
});

test("a failing run reports the invariant and its location", { timeout: 60_000 }, () => {
  // The suspicion timeout cannot be shorter than the heartbeat delay on a bad network.
  const hasty = { phiThreshold: 0.5, gossipCadenceMs: 100, failureDetectorTimeoutMs: 101, suspicionMs: 150 };
  const { violation } = runGossipSeed({ seed: 1, nodes: 20, keys: 2, strategy: hasty });
  expect(violation?.message).toMatch(/^no death without a reason|^nobody is accused at rest|^who stalls briefly/);
  expect(violation?.latest.length).toBeGreaterThan(0);
});
