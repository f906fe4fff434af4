/** `pnpm sim [SIMULATOR] [FLAGS]`. Exits with 1 if a seed fails, an event never occurs or a planted bug is missed. */
import { spawnSync } from "node:child_process";
import { availableParallelism } from "node:os";
import { findBug } from "./cli/find-bug.ts";
import { Flags, UsageError } from "./cli/flags.ts";
import { runInPool } from "./cli/pool.ts";
import type { Run, Simulator } from "./cli/simulator.ts";
import { simulatorNamed, simulators } from "./cli/simulators.ts";
import type { Outcome } from "./outcome.ts";
import { addCounts, type Counts, zeroCounts } from "./totals.ts";

const maxSeedsPerBug = 5000;

function flagsOf(simulator: Simulator): Readonly<Record<string, string>> {
  return {
    "seeds N": `number of seeds (${simulator.defaultSeeds}; up to ${maxSeedsPerBug} per planted bug)`,
    "from S": "first seed (1)",
    "seed S": "run this seed only; with --seeds, start at it",
    "workers N": "worker processes (one per core)",
    stop: "stop at the first failure",
    mutations: "plant each known bug and check that a seed finds it",
    bugs: "same as --mutations",
    "mutation N": "plant only this bug",
    ...simulator.flags,
    help: "print this text",
  };
}

function usage(simulator: Simulator): string {
  return [
    "usage: pnpm sim [SIMULATOR] [FLAGS]\n",
    ...simulators.map(({ name, summary }) => `  ${name.padEnd(20)}${summary}`),
    `\nflags of ${simulator.name}:`,
    ...Object.entries(flagsOf(simulator)).map(([flag, help]) => `  --${flag.padEnd(18)}${help}`),
  ].join("\n");
}

function footer(): string {
  const git = spawnSync("git", ["describe", "--always", "--dirty"], { encoding: "utf8" });
  return `${process.uptime().toFixed(0)} s, commit ${git.status === 0 ? git.stdout.trim() : "unknown"}`;
}

function print(simulator: Simulator, outcome: Outcome, flags: Flags): void {
  const { seed, violation, virtualMs, traceHash } = outcome;
  const verdict = violation === undefined ? "ok" : `BROKEN ${violation.message}`;
  const run = `${(virtualMs / 1000).toFixed(0)} virtual seconds, trace ${traceHash.slice(0, 16)}`;
  console.log(`seed ${seed}: ${verdict} (${run}) ${simulator.describe(outcome)}`);
  if (violation === undefined) return;
  for (const line of violation.latest) console.log(`    ${line}`);
  console.log(`    reproduce: pnpm sim ${simulator.name} --seed ${seed}${flags.format(Object.keys(simulator.flags))}`);
}

async function runSeeds(simulator: Simulator, runs: readonly Run[], workers: number, flags: Flags): Promise<boolean> {
  const totals: Counts<string> = {};
  let done = 0;
  const onOutcome = (outcome: Outcome): boolean => {
    done += 1;
    addCounts(totals, outcome.totals);
    if (outcome.violation !== undefined || runs.length <= 100 || simulator.isNotable?.(outcome) === true)
      print(simulator, outcome, flags);
    else if (done % 100 === 0) console.log(`${done} of ${runs.length} seeds`);
    return flags.has("stop") && outcome.violation !== undefined;
  };
  const outcomes = await runInPool(simulator, runs, { workers, onOutcome });
  const failed = outcomes.filter(({ violation }) => violation !== undefined);
  if (failed.length > 0) await simulator.investigate?.(failed, flags);
  const isReplay = flags.has("seed") && !flags.has("seeds");
  const gaps = isReplay ? [] : (simulator.coverageGaps?.(totals, flags) ?? zeroCounts(totals));
  console.log(`totals: ${JSON.stringify(totals)}`);
  const conclusion = simulator.conclude?.(totals);
  if (conclusion !== undefined) console.log(conclusion.text);
  if (gaps.length > 0) console.log(`not covered: ${gaps.join(", ")}`);
  console.log(`${done - failed.length} of ${done} seeds held, ${footer()}`);
  return failed.length === 0 && gaps.length === 0 && conclusion?.holds !== false;
}

async function findBugs(simulator: Simulator, runs: readonly Run[], workers: number, flags: Flags): Promise<boolean> {
  if (simulator.bugs.length === 0) throw new UsageError(`simulator ${simulator.name} has no planted bugs`);
  const only = flags.integer("mutation", 1, simulator.bugs.length);
  const bugs = simulator.bugs.filter(({ number }) => only === undefined || number === only);
  let found = 0;
  for (const bug of bugs) {
    const hit = await findBug(simulator, bug, runs, workers);
    if (hit !== undefined) found += 1;
    const result =
      hit === undefined
        ? `NOT FOUND in ${runs.length} seeds`
        : `found by seed ${hit.seed}: ${hit.violation?.invariant}`;
    console.log(`${String(bug.number).padStart(2)} ${bug.title}: ${result}`);
  }
  console.log(`${found} of ${bugs.length} found, ${footer()}`);
  return found === bugs.length;
}

async function main(args: readonly string[]): Promise<boolean> {
  const [name = "", ...rest] = args[0] === undefined || args[0].startsWith("-") ? ["consensus", ...args] : args;
  const simulator = simulatorNamed(name);
  const flags = new Flags(rest, Object.keys(flagsOf(simulator)));
  if (flags.has("help")) {
    console.log(usage(simulator));
    return true;
  }
  const plantsBugs = flags.has("mutations") || flags.has("bugs") || flags.has("mutation");
  const first = flags.integer("seed", 0, 2 ** 31) ?? flags.integer("from", 0, 2 ** 31) ?? 1;
  const defaultCount = plantsBugs ? maxSeedsPerBug : simulator.defaultSeeds;
  const count = flags.integer("seeds", 1, 1_000_000) ?? (flags.has("seed") ? 1 : defaultCount);
  const runs = Array.from({ length: count }, (_, index) => simulator.options(first + index, flags));
  const workers = flags.integer("workers", 1, 64) ?? Math.min(availableParallelism(), 8);
  return await (plantsBugs ? findBugs : runSeeds)(simulator, runs, workers, flags);
}

try {
  process.exitCode = (await main(process.argv.slice(2))) ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(`error CLI_BAD_VALUE: ${error.message}\nsee pnpm sim --help`);
  process.exitCode = 2;
}
