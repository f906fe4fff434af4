import type { Prediction } from "../prediction.ts";
import type { Snapshot } from "../snapshot.ts";
import { forecastAddresses } from "./addresses.ts";
import { type Baseline, baselineOf, type PlacedPod, type PredictOptions } from "./baseline.ts";
import { DryRun } from "./dry-run.ts";
import { Entrances } from "./entrances.ts";
import { forecastFileClients } from "./file-servers.ts";
import { forecastIdlePrograms, type IdleProgram, idlePrograms } from "./idle-programs.ts";
import { deadRecords, forecastIngresses } from "./ingresses.ts";
import { forecastRepository } from "./inner-servers.ts";
import { forecastPaths } from "./machine-paths.ts";
import { isLastOfItsKind, onlyMachine } from "./machine-pods.ts";
import { movesOf } from "./moves.ts";
import { networkUnknowns } from "./network.ts";
import { needsNoReplacement } from "./nomad.ts";
import { Outages } from "./outages.ts";
import { belongsToMachine, idsOf } from "./program.ts";
import { failingInPlace, forecastOf, forecastPrograms, lostPath } from "./programs.ts";
import { controlPlaneAfter } from "./quorum.ts";
import { affectedVolumes, forecastRetainedVolumes, forecastVolumes } from "./volumes.ts";
import { World } from "./world.ts";

/** The pods that end with their machine, and those among them that no other machine stands in for. Ask before the dry run. */
function endingPods(world: World, lost: ReadonlySet<string>): { ending: PlacedPod[]; last: ReadonlySet<PlacedPod> } {
  const ending = [...world.baseline.pods.values()].filter(
    (one) => lost.has(one.node) && (belongsToMachine(one.pod) || needsNoReplacement(one, world.objects)),
  );
  return { ending, last: new Set(ending.filter((one) => isLastOfItsKind(world, one))) };
}

async function predictLoss(
  baseline: Baseline,
  idle: readonly IdleProgram[],
  lost: ReadonlySet<string>,
): Promise<Prediction> {
  const plane = controlPlaneAfter(baseline.snapshot, lost);
  const { forecast: quorum, outage, diskOutage, stranded = [], doubts = [] } = plane;
  using world = new World(baseline, new Set([...lost, ...stranded]), plane.formation);
  const { unknowns } = world;
  for (const unknown of plane.unknowns) unknowns.assume(unknown);
  for (const doubt of [...doubts, ...baseline.unknowns, ...networkUnknowns(world)]) unknowns.doubt(doubt);
  const { ending, last } = endingPods(world, lost);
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
  forecastRetainedVolumes(world, outages);
  forecastPaths(world, [...moves.filter(({ node }) => world.lost.has(node)), ...last], outages);
  const programs = [
    ...forecastPrograms(run, moves, outages),
    ...ending.map((one) => forecastOf(one, last.has(one) ? "down" : "ends")),
  ];
  for (const one of last) outages.add("program", one.program, lostPath(outages, one) ?? onlyMachine(one), idsOf(one));
  forecastFileClients(world, outages);
  forecastIdlePrograms(world, idle, outages);
  const entrances = new Entrances(world);
  const records = deadRecords(world, entrances);
  const addresses = [...forecastAddresses(world, quorum, outages), ...entrances.forecast(records, outages)];
  forecastIngresses(world, entrances, records, outages);
  forecastRepository(world, outages);
  return {
    lost: [...lost].toSorted(),
    survives: outages.all.length === 0,
    ...{ quorum, programs, addresses, volumes },
    ...(records.length > 0 && { records }),
    outages: outages.all,
    unknowns: unknowns.all,
    doubts: unknowns.doubts,
  };
}

/** One prediction for each list of node names. It keeps the calling thread busy, and the same snapshot gives the same answers. */
export async function predict(
  snapshot: Snapshot,
  losses: readonly (readonly string[])[],
  options: PredictOptions = {},
): Promise<readonly Prediction[]> {
  const baseline = baselineOf(snapshot, options);
  const idle = await idlePrograms(baseline);
  const predictions: Prediction[] = [];
  for (const lost of losses) predictions.push(await predictLoss(baseline, idle, new Set(lost)));
  return predictions;
}
