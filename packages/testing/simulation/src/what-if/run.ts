import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@revoada/fabric/memory";
import type { Prediction } from "@revoada/what-if";
import { type Outcome, violationOf } from "../outcome.ts";
import { type Counts, emptyCounts } from "../totals.ts";
import { require } from "../violation.ts";
import { RandomCluster } from "./cluster.ts";
import { type Aftermath, judge, subjectOf, watchPrograms } from "./judge.ts";
import { describePlan, weaknesses } from "./plan.ts";
import { riskyTraits } from "./programs.ts";

/** A trait or a weakness counts when a warning about it has come true. */
const events = [
  ...([
    "survivals",
    "warnings",
    "falseAlarms",
    "swaps",
    "moves",
    "movesToNamedNode",
    "movesInTime",
    "lossesOfWrites",
  ] as const),
  ...weaknesses,
  ...riskyTraits,
];
const stepMs = 1_000;
const confirmMs = 60_000;
/** How far a predicted outage may be from the measured one. */
const toleranceMs = 5_000;

type Totals = Counts<(typeof events)[number]>;

export interface WhatIfRunResult extends Outcome {
  readonly scenario: string;
  readonly falseAlarms: readonly string[];
}

async function kill(cluster: RandomCluster, prediction: Prediction): Promise<Aftermath> {
  const { world, plan, running: before } = cluster;
  const startMs = world.time.monotonicMs();
  world.note("what-if", JSON.stringify(prediction));
  for (const name of prediction.lost) world.machine(name).powerOff();
  cluster.storage.links.blocksCopies = false;
  const { down, started } = await watchPrograms({
    programs: plan.programs,
    before,
    prediction,
    confirmMs,
    async next() {
      await world.pass(stepMs);
      return { afterMs: world.time.monotonicMs() - startMs, running: cluster.running };
    },
  });
  const hasQuorum = world.log.leaderFor("operator") !== undefined;
  return { down: hasQuorum ? down : ["quorum", ...down], started };
}

function countMoves(totals: Totals, { programs }: Prediction, { started }: Aftermath): void {
  for (const forecast of programs.filter(({ outcome }) => outcome === "moves")) {
    const copies = started.filter(({ program }) => program === subjectOf(forecast));
    totals.moves += 1;
    if (copies.some(({ machine }) => machine === forecast.to)) totals.movesToNamedNode += 1;
    if (copies.some(({ afterMs }) => Math.abs(afterMs - (forecast.awayMs ?? 0)) <= toleranceMs))
      totals.movesInTime += 1;
  }
}

function checkLostWrites({ storage: { history } }: RandomCluster, { volumes }: Prediction): void {
  const { outcome, lostWritesMs = 0 } = volumes.find((volume) => subjectOf(volume) === "vault") ?? {};
  // The clocks drift, and the program writes on while the reports are collected.
  require(outcome === "down" || history.lostMs <= 1.05 * lostWritesMs + 500, "lost-writes", () =>
    `${history.lostMs} ms of writes were lost, and ${lostWritesMs} ms predicted`);
}

/** Resolves with the false alarms. */
async function play(cluster: RandomCluster, totals: Totals): Promise<readonly string[]> {
  const { world, plan, storage } = cluster;
  const prediction = await cluster.predict(await cluster.prepare());
  const earlierLosses = storage.history.losses;
  const aftermath = await kill(cluster, prediction);
  const { foreseen, falseAlarms, missed, swapped } = judge(prediction, aftermath.down);
  if (missed.length > 0 && !aftermath.down.includes("quorum"))
    await world.do(async () => {
      for (const line of await world.operator.describe()) world.note("pod", line);
    });
  require(!prediction.survives || aftermath.down.length === 0, "survives", () =>
    `${aftermath.down.join(", ")} stayed down`);
  require(missed.length === 0, "names-every-outage", () => `${missed.join(", ")} stayed down too`);
  totals.lossesOfWrites = storage.history.losses - earlierLosses;
  if (totals.lossesOfWrites > 0) checkLostWrites(cluster, prediction);
  totals.survivals = Number(prediction.survives);
  totals.warnings = foreseen.length + falseAlarms.length;
  totals.falseAlarms = falseAlarms.length;
  totals.swaps = swapped.length;
  countMoves(totals, prediction, aftermath);
  const traits = plan.programs.filter(({ name }) => foreseen.includes(name)).map(({ trait }) => trait);
  const risky = riskyTraits.filter((trait) => traits.includes(trait));
  if (plan.weakness === undefined) for (const trait of risky) totals[trait] += 1;
  else if (foreseen.length > risky.length) totals[plan.weakness] += 1;
  return prediction.outages
    .filter((one) => falseAlarms.includes(subjectOf(one)))
    .map(({ subject, cause }) => `${subject}: ${cause}`);
}

/** Runs one seed: builds a random cluster, predicts a loss, causes it, and compares. Violations are returned, not thrown. */
export async function runWhatIfSeed({ seed }: { readonly seed: number }): Promise<WhatIfRunResult> {
  const directory = mkdtempSync(join(tmpdir(), "revoada-what-if-"));
  const totals = emptyCounts(events);
  const cluster = new RandomCluster(seededRandom(seed), directory);
  const { trace, time } = cluster.world;
  const result = (falseAlarms: readonly string[]): WhatIfRunResult => ({
    seed,
    totals,
    falseAlarms,
    scenario: describePlan(cluster.plan),
    traceHash: trace.digest(),
    virtualMs: time.monotonicMs(),
  });
  try {
    return result(await play(cluster, totals));
  } catch (error) {
    return { ...result([]), violation: violationOf(error, trace.latest(40)) };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
