/** One cluster of daemons: predicts the loss of a machine, causes it, and compares. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { prescribedHomelab, prescribedSolo } from "@revoada/fabric";
import { seededRandom, type SeededRandom } from "@revoada/fabric/memory";
import {
  deletedConfigName,
  describePlan,
  drawPlan,
  judge,
  labelsOf,
  type Plan,
  type Prediction,
  type Program,
  sharedManifests,
  type Verdict,
  watchPrograms,
  type Weakness,
} from "@revoada/simulation";
import type { Server } from "../volumes/server.ts";
import { importedImage, ObservedCluster } from "./cluster.ts";
import {
  drawApps,
  isBack,
  isWarnedOf,
  machinesOfApps,
  startApps,
  type VisitedApp,
  withoutApps,
} from "./visited-apps.ts";

/** By the last digit of the seed. */
const weaknesses: Readonly<Record<number, Weakness>> = {
  1: "firstSeconds",
  3: "cordons",
  4: "firstSeconds",
  5: "oneVoter",
  7: "firstSeconds",
  8: "taints",
};
const confirmMs = 45_000;
/** An app on a surviving machine may answer at first, and stop when its session ends. */
const settleMs = 15_000;

export interface RoundOptions {
  readonly directory: string;
  /** The main file of `revoada`. */
  readonly main: string;
  readonly seed: number;
  readonly signal: AbortSignal;
}

interface Visits extends Omit<Verdict, "swapped"> {
  /** The apps that answered with their records, as predicted. */
  readonly answered: readonly string[];
}

export interface Round extends Verdict, Visits {
  readonly scenario: string;
  readonly survives: boolean;
  /** Programs that were warned of in their first seconds, and came back: a first copy may arrive between the question and the cut. */
  readonly overtaken: readonly string[];
}

async function setUp(
  cluster: ObservedCluster,
  plan: Plan,
  programs: readonly Program[],
  random: SeededRandom,
): Promise<void> {
  const labelling = plan.machines.map((machine) => {
    const labels = Object.entries(labelsOf(machine)).map((pair) => pair.join("="));
    return `kubectl label --overwrite node ${machine.name} ${labels.join(" ")}`;
  });
  await cluster.until("the labels", () => cluster.onWorkstation(labelling.join("\n")));
  await cluster.servers[0].apply(...sharedManifests(plan.copies));
  for (const program of programs) await cluster.deploy(program);
  await cluster.untilSettled(programs);
  const closed = random
    .shuffle(plan.machines.map(({ name }) => name))
    .slice(random.below(2))
    .join(" ");
  await cluster.onWorkstation(`kubectl delete configmap ${deletedConfigName}`);
  if (plan.weakness === "cordons") await cluster.onWorkstation(`kubectl cordon ${closed}`);
  if (plan.weakness === "taints")
    await cluster.onWorkstation(`kubectl taint node ${closed} example.org/reserved:NoSchedule`);
}

/** Starts a container from a new image on a new volume. Mostly, its tag then moves, and its machine dies as soon as a failover is promised. */
async function predictFirstSeconds(
  cluster: ObservedCluster,
  program: Program,
  random: SeededRandom,
): Promise<Prediction> {
  await cluster.publish(1, random.pick(cluster.servers));
  await cluster.deploy(program, importedImage);
  const { machine } = await cluster.until("the container", () => cluster.running([program])[0]);
  const home = cluster.named(machine);
  if (random.chance(0.3)) return cluster.predict(home);
  if (random.chance(0.5)) await cluster.publish(2, home);
  return cluster.until(`a promise for ${program.name}`, async () => {
    const prediction = await cluster.predict(home);
    return !judge(withoutApps(prediction), []).falseAlarms.includes(program.name) && prediction;
  });
}

/** If it has not failed over, it must run once its machine is back. */
async function checkReturn(cluster: ObservedCluster, program: Program, victim: Server): Promise<void> {
  if (cluster.running([program]).length === 0) await cluster.heal(victim);
  const instance = await cluster.until(`${program.name} to run again`, () => cluster.running([program])[0]);
  const version = await cluster.versionOf(instance);
  if (version !== "1") throw new Error(`${program.name} ran version 1 before the power cut, and ${version} after it`);
}

async function chooseVictim(cluster: ObservedCluster, { weakness }: Plan, random: SeededRandom): Promise<Server> {
  return weakness === "oneVoter" ? cluster.servers[0] : cluster.named(random.pick(await machinesOfApps(cluster)));
}

/** Call it at the moment of the loss. */
async function visitApps(apps: readonly VisitedApp[], prediction: Prediction, signal: AbortSignal): Promise<Visits> {
  await sleep(settleMs, undefined, { signal });
  const visits = await Promise.all(
    apps.map(async (app) => {
      const isWarned = isWarnedOf(prediction, app);
      const hasAnswered = await isBack(app, { confirmMs: isWarned ? confirmMs - settleMs : undefined, signal });
      return { name: `${app.name} ${app.kind}`, isWarned, hasAnswered };
    }),
  );
  const those = (isWarned: boolean, hasAnswered: boolean): readonly string[] =>
    visits.filter((one) => one.isWarned === isWarned && one.hasAnswered === hasAnswered).map(({ name }) => name);
  return {
    answered: those(false, true),
    foreseen: those(true, false),
    falseAlarms: those(true, true),
    missed: those(false, false),
  };
}

export async function runRound({ directory, main, seed, signal }: RoundOptions): Promise<Round> {
  const random = seededRandom(seed);
  const weakness = weaknesses[seed % 10];
  const strategy = weakness === "oneVoter" ? prescribedSolo() : prescribedHomelab();
  await using cluster = new ObservedCluster(directory, {
    main,
    signal,
    strategy,
    hasContainers: true,
    servesKubernetes: true,
  });
  await cluster.start();
  const names = cluster.servers.map(({ name }) => name);
  const memoryBytes = await cluster.memoryBytes();
  const plan = drawPlan(random, { names, memoryBytes, weakness, without: ["unrequestedMemory", "missingImage"] });
  const { programs } = plan;
  const late = programs.find(({ trait }) => weakness === "firstSeconds" && trait === "standbyVolume");
  const apps = await startApps(cluster, drawApps(random, names));
  await setUp(
    cluster,
    plan,
    programs.filter((one) => one !== late),
    random,
  );

  const prediction = await (late === undefined
    ? cluster.predict(await chooseVictim(cluster, plan, random))
    : predictFirstSeconds(cluster, late, random));
  const victim = cluster.named(prediction.lost[0]);
  const before = cluster.running(programs);
  const startMs = performance.now();
  await cluster.strike(victim, late === undefined ? "kill" : "power cut");
  const next = async () => {
    await sleep(500, undefined, { signal });
    return { afterMs: performance.now() - startMs, running: cluster.running(programs) };
  };
  const ofPrograms = withoutApps(prediction);
  const [aftermath, visits] = await Promise.all([
    watchPrograms({ programs, before, prediction: ofPrograms, confirmMs, next }),
    visitApps(apps, prediction, signal),
  ]);
  const down = [...aftermath.down];
  if (await cluster.hasQuorum()) await writeFile(join(directory, "objects.log"), await cluster.describe());
  else down.push("quorum");
  await writeFile(
    join(directory, "prediction.log"),
    JSON.stringify({ plan, before, prediction, ...aftermath, down, visits }, undefined, 2),
  );
  if (late !== undefined) await checkReturn(cluster, late, victim);

  const verdict = judge(ofPrograms, down);
  return {
    ...verdict,
    scenario: `${describePlan(plan)}; ${victim.name} dies`,
    survives: prediction.survives,
    answered: visits.answered,
    foreseen: [...verdict.foreseen, ...visits.foreseen],
    missed: [...verdict.missed, ...visits.missed],
    falseAlarms: [...verdict.falseAlarms.filter((name) => name !== late?.name), ...visits.falseAlarms],
    overtaken: verdict.falseAlarms.filter((name) => name === late?.name),
  };
}
