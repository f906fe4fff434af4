import type { GossipRunOptions, GossipRunResult } from "../gossip/run.ts";
import { zeroCounts } from "../totals.ts";
import { UsageError } from "./flags.ts";
import type { Simulator } from "./simulator.ts";

/** A node keeps up to 160 bytes per peer. Three times that avoids back-to-back full collections. */
const heapMiBPerPair = 480 / 2 ** 20;

function parseLoss(text: string): number {
  const loss = Number(text);
  if (text.trim() !== "" && loss >= 0 && loss <= 0.5) return loss;
  throw new UsageError(`--loss is ${JSON.stringify(text)}, expected rates from 0 to 0.5`);
}

function summarize(rounds: readonly number[]): string {
  const mean = rounds.reduce((sum, each) => sum + each, 0) / rounds.length;
  return `mean ${mean.toFixed(1)}, max ${Math.max(...rounds).toFixed(1)}`;
}

/** `pnpm sim gossip`. */
export const gossip: Simulator<GossipRunOptions & { readonly nodes: number }, GossipRunResult> = {
  name: "gossip",
  summary: "membership of thousands of nodes",
  defaultSeeds: 1,
  flags: {
    "nodes N": "cluster size, 10 to 10000 (1000)",
    "loss P,...": "packet loss rates at which dissemination is measured (0,0.1,0.3)",
    "keys N": "updates per loss rate (5)",
    spread: "measure dissemination only, without stalls or kills",
  },
  bugs: [],
  load: async () => ({ run: (await import("../gossip/run.ts")).runGossipSeed }),
  options: (seed, flags) => ({
    seed,
    nodes: flags.integer("nodes", 10, 10_000) ?? 1000,
    losses: (flags.text("loss") ?? "0,0.1,0.3").split(",").map(parseLoss),
    keys: flags.integer("keys", 1, 1000) ?? 5,
    spreadOnly: flags.has("spread"),
  }),
  nodeArguments: ({ nodes }) => [
    `--max-old-space-size=${Math.max(4096, Math.ceil(1088 + nodes * nodes * heapMiBPerPair))}`,
    // Frames are off-heap. Without this flag every few dozen megabytes of them trigger a full collection.
    "--external-memory-accounted-in-global-limit",
  ],
  coverageGaps: (totals, flags) => (flags.has("spread") ? [] : zeroCounts(totals)),
  describe: ({ nodes, spreads, idle, closedMs, silentMs }) =>
    [
      `${nodes} nodes`,
      ...spreads.map(
        ({ loss, rounds, idealRounds }) =>
          `rounds at ${(loss * 100).toFixed(0)} % loss: ${summarize(rounds)} (ideal: ${summarize(idealRounds)})`,
      ),
      `idle traffic per node: ${idle.livenessBytes.toFixed(0)} B/s heartbeats, ${idle.stateBytes.toFixed(0)} B/s state`,
      `detected by all nodes: kill ${closedMs ?? "–"} ms, silence ${silentMs ?? "–"} ms`,
    ].join("\n    "),
};
