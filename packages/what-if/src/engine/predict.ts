import type { Prediction } from "../prediction.ts";
import type { Snapshot } from "../snapshot.ts";
import { forecastAddresses } from "./addresses.ts";
import { type Baseline, baselineOf, type PredictOptions } from "./baseline.ts";
import { DryRun } from "./dry-run.ts";
import { movesOf } from "./moves.ts";
import { networkUnknowns } from "./network.ts";
import { needsNoReplacement } from "./nomad.ts";
import { Outages } from "./outages.ts";
import { belongsToMachine } from "./program.ts";
import { failingInPlace, forecastOf, forecastPrograms } from "./programs.ts";
import { controlPlaneAfter } from "./quorum.ts";
import { affectedVolumes, forecastVolumes } from "./volumes.ts";
import { World } from "./world.ts";

async function predictLoss(baseline: Baseline, lost: ReadonlySet<string>): Promise<Prediction> {
  const {
    forecast: quorum,
    formation,
    outage,
    diskOutage,
    unknowns,
    stranded = [],
  } = controlPlaneAfter(baseline.snapshot, lost);
  using world = new World(baseline, new Set([...lost, ...stranded]), formation);
  const ending = [...baseline.pods.values()].filter(
    (one) => lost.has(one.node) && (belongsToMachine(one.pod) || needsNoReplacement(one, world.objects)),
  );
  const endingUids = new Set(ending.map(({ uid }) => uid));
  const affected = affectedVolumes(world);
  using run = new DryRun(
    world,
    affected.flatMap(({ standbyId }) => standbyId ?? []),
  );
  const outages = new Outages();
  if (diskOutage !== undefined) outages.add("quorum", diskOutage, diskOutage);
  if (outage !== undefined) outages.add("quorum", outage, outage);
  else await run.run(quorum.awayMs ?? 0, () => movesOf(run, endingUids).every(({ replacement }) => replacement));
  const moves = [...movesOf(run, endingUids), ...failingInPlace(run, quorum.remains)];
  // In this order, because each may be down for want of the one before.
  const volumes = forecastVolumes(run, affected, moves, outages);
  const programs = [...forecastPrograms(run, moves, outages), ...ending.map((one) => forecastOf(one, "ends"))];
  const addresses = forecastAddresses(world, quorum, moves, outages);
  return {
    lost: [...lost].toSorted(),
    survives: outages.all.length === 0,
    ...{ quorum, programs, addresses, volumes },
    outages: outages.all,
    unknowns: [...unknowns, ...baseline.unknowns, ...world.unknowns, ...networkUnknowns(world)],
  };
}

/** One prediction for each list of node names. It keeps the calling thread busy, and the same snapshot gives the same answers. */
export async function predict(
  snapshot: Snapshot,
  losses: readonly (readonly string[])[],
  options: PredictOptions = {},
): Promise<readonly Prediction[]> {
  const baseline = baselineOf(snapshot, options);
  const predictions: Prediction[] = [];
  for (const lost of losses) predictions.push(await predictLoss(baseline, new Set(lost)));
  return predictions;
}
