/** The simulators of `pnpm sim`. Production code is imported in `load` only, so that a worker can patch it first. */
import { backupBugs } from "../backups/bugs.ts";
import type { BackupRunOptions } from "../backups/run.ts";
import { clusterBugs } from "../cluster/bugs.ts";
import type { RunOptions, RunResult } from "../cluster/run.ts";
import { formationBugs } from "../formation/bugs.ts";
import type { FormationRunOptions, FormationRunResult } from "../formation/run.ts";
import { standbyBugs } from "../standby/bugs.ts";
import type { StandbyRunResult } from "../standby/run.ts";
import { zeroCounts } from "../totals.ts";
import { workloadBugs } from "../workloads/bugs.ts";
import type { WorkloadRunOptions, WorkloadRunResult } from "../workloads/run.ts";
import { consensus } from "./consensus.ts";
import { type Flags, UsageError } from "./flags.ts";
import { gossip } from "./gossip.ts";
import type { Simulator } from "./simulator.ts";
import { whatIf } from "./what-if.ts";

const chaosFlag = { "chaos-seconds N": "virtual seconds of fault injection (60)" };

function chaosOptions(seed: number, flags: Flags, defaultSeconds = 60): { seed: number; chaosMs: number } {
  return { seed, chaosMs: (flags.integer("chaos-seconds", 1, 3600) ?? defaultSeconds) * 1000 };
}

/** Events that cannot occur in smaller clusters. */
const minNodesByEvent: Readonly<Record<string, number>> = { promotions: 4, removals: 4, limitedNodes: 5 };

function clusterSize(flags: Flags): number {
  return flags.integer("nodes", 3, 7) ?? 5;
}

const cluster: Simulator<RunOptions, RunResult> = {
  name: "cluster",
  summary: "whole nodes: cluster, catalog, gossip and consensus",
  defaultSeeds: 10,
  flags: { ...chaosFlag, "nodes N": "cluster size, 3 to 7 (5)" },
  bugs: clusterBugs,
  load: async () => ({ run: (await import("../cluster/run.ts")).runSeed }),
  options: (seed, flags) => ({ ...chaosOptions(seed, flags), nodes: clusterSize(flags) }),
  coverageGaps: (totals, flags) =>
    zeroCounts(totals).filter((event) => clusterSize(flags) >= (minNodesByEvent[event] ?? 0)),
  describe: ({ totals, committedEntries }) =>
    `${totals.acknowledged} writes, ${committedEntries} entries, ${totals.elections} elections`,
};

const formation: Simulator<FormationRunOptions, FormationRunResult> = {
  name: "formation",
  summary: "the formation loop, under every topology with one to nine nodes",
  defaultSeeds: 81,
  flags: chaosFlag,
  bugs: formationBugs,
  load: async () => ({ run: (await import("../formation/run.ts")).runFormationSeed }),
  options: chaosOptions,
  describe: ({ scenario, totals }) =>
    `${scenario}; ${totals.decisions} decisions, ${totals.voterChanges} voter changes`,
};

const workloads: Simulator<WorkloadRunOptions, WorkloadRunResult> = {
  name: "workloads",
  summary: "singleton pods on machines that fail",
  defaultSeeds: 100,
  flags: chaosFlag,
  bugs: workloadBugs,
  load: async () => ({ run: (await import("../workloads/run.ts")).runWorkloadSeed }),
  options: chaosOptions,
  describe: ({ totals }) =>
    `${totals.starts} starts, ${totals.moves} moves, ${totals.needlessRestarts} needless restarts`,
};

const standby: Simulator<WorkloadRunOptions, StandbyRunResult> = {
  name: "standby",
  summary: "the same machines and programs, and a volume with standby copies",
  defaultSeeds: 50,
  flags: { "chaos-seconds N": "virtual seconds of fault injection (120)" },
  bugs: standbyBugs,
  load: async () => ({ run: (await import("../standby/run.ts")).runStandbySeed }),
  options: (seed, flags) => chaosOptions(seed, flags, 120),
  describe: ({ totals }) => `${totals.writes} writes, ${totals.losses} losses, ${totals.setAside} set aside`,
};

const backups: Simulator<BackupRunOptions> = {
  name: "backups",
  summary: "backups, retention and restores, with lost volumes and full repositories",
  defaultSeeds: 10,
  flags: { "steps N": "commands and faults (16)" },
  bugs: backupBugs,
  load: async () => ({ run: (await import("../backups/run.ts")).runBackupSeed }),
  options: (seed, flags) => ({ seed, steps: flags.integer("steps", 1, 10_000) ?? 16 }),
  describe: ({ totals }) =>
    ["whole", "partial", "full", "interrupted", "restores"].map((event) => `${totals[event]} ${event}`).join(", "),
};

/** All simulators. */
export const simulators: readonly Simulator[] = [
  consensus,
  cluster,
  gossip,
  formation,
  workloads,
  standby,
  backups,
  whatIf,
];

/** Throws {@link UsageError} for an unknown name. */
export function simulatorNamed(name: string): Simulator {
  const simulator = simulators.find((each) => each.name === name);
  if (simulator !== undefined) return simulator;
  const known = simulators.map((each) => each.name).join(", ");
  throw new UsageError(`unknown simulator ${JSON.stringify(name)} (known: ${known})`);
}
