/** One step of a campaign, with its verdict. */
import { milliseconds } from "../table.ts";
import { claim, countLoggedDamage, untilSound } from "./damage.ts";
import type { Commit } from "./history.ts";
import { maxLossMs } from "./objects.ts";
import { describeStep, type Step } from "./plan.ts";
import { play, type Stage, untilCommits } from "./steps.ts";

/** What a step did to the databases. Times are those of the database that fared worse. */
export interface Round {
  readonly step: Step;
  readonly from: string;
  readonly to: string;
  /** The longest time without a commit. */
  readonly outageMs: number;
  readonly lostRows: number;
  readonly lostMs: number;
  /** The sum of `lostWritesMs` in the step's incidents, if one has it. */
  readonly reportedMs: number | undefined;
}

function longestGapMs(commits: readonly Commit[], sinceMs: number): number {
  const times = commits.map(({ atMs }) => atMs).filter((atMs) => atMs > sinceMs);
  return Math.max(...times.map((atMs, index) => atMs - (times[index - 1] ?? sinceMs)));
}

async function reportedLossMs({ cluster }: Stage, earlier: ReadonlySet<string>): Promise<number | undefined> {
  const incidents = await cluster.until("the end of the incidents", async () => {
    const all = await cluster.incidents();
    return all.every(({ state }) => state === "over") && all.filter(({ id }) => !earlier.has(id));
  });
  const losses = incidents.flatMap(({ programs }) => programs).flatMap(({ lostWritesMs }) => lostWritesMs ?? []);
  return losses.length === 0 ? undefined : losses.reduce((sum, lossMs) => sum + lossMs);
}

/** Plays a step, and waits until the cluster is whole. Throws if a database is damaged, has a gap, or had two writers, or if a point is lost. */
export async function runRound(stage: Stage, step: Step): Promise<Round> {
  const { cluster, clients } = stage;
  const earlier = new Set((await cluster.incidents()).map(({ id }) => id));
  const setAside = await cluster.setAside();
  const damageCount = await countLoggedDamage(cluster);
  const point = await cluster.takePoint(claim);
  const startMs = performance.now();
  const from = await untilCommits(stage);
  await play(stage, step, from);
  const healedMs = performance.now();
  await cluster.untilWhole();
  await cluster.untilCopied(healedMs);
  const to = await untilCommits(stage);
  const losses = await Promise.all(clients.map((each) => each.audit(to)));
  const lostRows = losses.flatMap(({ ids }) => ids).length;
  if (lostRows > 0 && ("fault" in step || step.kind === "blackout without the primary"))
    await cluster.until(
      "the lost writes to be set aside",
      async () => (await cluster.setAside()).length > setAside.length,
    );
  const round: Round = {
    step,
    from: from.name,
    to: to.name,
    outageMs: Math.max(...clients.map(({ commits }) => longestGapMs(commits, startMs))),
    lostRows,
    lostMs: Math.max(...losses.map(({ spanMs }) => spanMs)),
    reportedMs: await reportedLossMs(stage, earlier),
  };
  await untilSound(cluster);
  await cluster.requirePoint(claim, point);
  if (step.kind !== "damage" && (await countLoggedDamage(cluster)) > damageCount)
    stage.onFinding("a node has logged damage that this step did not cause");
  const finding = findingOf(round);
  if (finding !== undefined) stage.onFinding(finding);
  return round;
}

/** Why the loss of a round is not allowed; undefined if it is. */
export function findingOf({ step, lostRows, lostMs, reportedMs }: Round): string | undefined {
  if (lostRows === 0) return undefined;
  const isByApp = step.kind === "full disk" && step.filler === "app";
  if (["move", "drain", "receiving", "damage", "blackout", "read-only pool"].includes(step.kind) || isByApp)
    return "this step may lose no row";
  if (lostMs > maxLossMs) return "the loss exceeds maxLoss";
  if (reportedMs === undefined) return "no incident tells of the loss";
  return lostMs > reportedMs ? "the loss exceeds what the incident says" : undefined;
}

/** A round in one line. */
export function describeRound({ step, from, to, outageMs, lostRows, lostMs, reportedMs }: Round): string {
  const loss = lostRows === 0 ? "no row lost" : `${lostRows} rows of ${milliseconds(lostMs)} lost`;
  const report = reportedMs === undefined ? "" : `, ${milliseconds(reportedMs)} reported`;
  return `${describeStep(step)}: ${from} → ${to}, no commit for ${milliseconds(outageMs)}, ${loss}${report}`;
}
