import { zeroCounts } from "../totals.ts";
import { whatIfBugs } from "../what-if/bugs.ts";
import type { WhatIfRunResult } from "../what-if/run.ts";
import type { Run, Simulator } from "./simulator.ts";

const maxFalseShare = 0.05;

export const whatIf: Simulator<Run, WhatIfRunResult> = {
  name: "what-if",
  summary: "predictions for random clusters, against what then happens",
  defaultSeeds: 1000,
  flags: {},
  bugs: whatIfBugs,
  load: async () => ({ run: (await import("../what-if/run.ts")).runWhatIfSeed }),
  options: (seed) => ({ seed }),
  describe: ({ scenario, falseAlarms }) => [scenario, ...falseAlarms].join("; false alarm: "),
  isNotable: ({ falseAlarms }) => falseAlarms.length > 0,
  coverageGaps: (totals) => zeroCounts(totals).filter((event) => event !== "falseAlarms" && event !== "swaps"),
  conclude: ({ warnings = 0, falseAlarms = 0 }) => ({
    holds: falseAlarms === 0 || falseAlarms < maxFalseShare * warnings,
    text: `${falseAlarms} of ${warnings} warnings were wrong; the limit is ${100 * maxFalseShare} %`,
  }),
};
