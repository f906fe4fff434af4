/** Tests the predictions of `revoada what-if` on random clusters of daemons. */
import { join } from "node:path";
import { inspect } from "node:util";
import { bundle } from "../packaged.ts";
import { whyNoStandbys } from "../standby/cluster.ts";
import { copyLogs, inScratch } from "../torture/scratch.ts";
import { type Round, runRound } from "./round.ts";

const maxFalseShare = 0.05;
const headings = {
  answered: "answered with their records",
  foreseen: "down as predicted",
  falseAlarms: "false alarms",
  overtaken: "overtaken by a first copy",
  swapped: "down in place of another",
  missed: "WRONG, down without a warning",
};

export interface PredictionOptions {
  /** Gets a directory for each seed. */
  readonly logs: string;
  /** Of the first cluster. The others count on. */
  readonly seed: number;
  readonly clusters: number;
  readonly parallel: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

function describeRound(round: Round): string {
  const lists = Object.entries(headings).flatMap(([field, heading]) => {
    const names = round[field as keyof typeof headings];
    return names.length === 0 ? [] : `${heading}: ${names.join(", ")}`;
  });
  return [round.scenario, ...(round.survives ? ["predicted to survive"] : []), ...lists].join("; ");
}

/** Resolves with the rounds that came to an end. */
async function runRounds(main: string, options: PredictionOptions): Promise<readonly Round[]> {
  const { logs, clusters, parallel, signal, say } = options;
  const seeds = Array.from({ length: clusters }, (_, index) => options.seed + index).values();
  const rounds: Round[] = [];
  const play = async (seed: number, directory: string): Promise<void> => {
    const startMs = performance.now();
    try {
      const round = await runRound({ directory, main, seed, signal });
      rounds.push(round);
      say(`seed ${seed}, ${Math.round((performance.now() - startMs) / 1000)} s: ${describeRound(round)}`);
    } catch (error) {
      say(`seed ${seed}: FAILED: ${inspect(error)}`);
    }
    await copyLogs(directory, join(logs, `seed-${seed}`));
  };
  const work = async (): Promise<void> => {
    for (const seed of seeds) if (!signal.aborted) await inScratch("what-if", (directory) => play(seed, directory));
  };
  await Promise.all(Array.from({ length: parallel }, work));
  signal.throwIfAborted();
  return rounds;
}

/** True if nothing stayed down without a warning, and few warnings were wrong. */
export async function testPredictions(options: PredictionOptions): Promise<boolean> {
  const obstacle = whyNoStandbys();
  if (obstacle !== undefined) throw new Error(obstacle);
  const rounds = await inScratch("program", async (directory) =>
    runRounds(await bundle(join(directory, "program")), options),
  );
  const held = rounds.filter(({ missed }) => missed.length === 0).length;
  const survivals = rounds.filter(({ survives }) => survives).length;
  const wrong = rounds.flatMap(({ falseAlarms }) => falseAlarms).length;
  const warnings = wrong + rounds.flatMap(({ foreseen }) => foreseen).length;
  const overtaken = rounds.flatMap((round) => round.overtaken).length;
  options.say(
    `${survivals} clusters were predicted to survive; ${wrong} of ${warnings} warnings were wrong, and ${overtaken} more overtaken`,
  );
  const answered = rounds.flatMap((round) => round.answered).length;
  options.say(`${answered} apps were predicted to survive, and answered with their records`);
  options.say(`verdict: ${held} of ${options.clusters} clusters lost nothing without a warning`);
  return held === options.clusters && (wrong === 0 || wrong < maxFalseShare * warnings);
}
