/** Lists, takes and opens the points of a history. */
import { type ClaimName, claimText, readClaim, VolumeError } from "@revoada/pod-host/internal/volumes";
import { sleepOrThrow } from "@revoada/utils";
import { type History, type HistoryPoint, standbyIdOf } from "@revoada/workload/internal/objects";
import { availablePoints, lastNumberOf, shorteningOf } from "../core/history.ts";
import type { KeptPoint, PointCause } from "../core/points.ts";
import type { VolumeRecord } from "../core/record.ts";
import type { Holders } from "../node/holders.ts";
import { refuse } from "../requests.ts";
import { type CommandContext, requireRecord } from "./context.ts";

const pollMs = 50;
/** The controller hears of a point at once, or else at its next check. */
const recordMs = 30_000;
/** A standby that needs longer does not keep up. */
const copyMs = 30_000;

/** The record of a claim that keeps a history. */
export async function recordWithHistory(context: CommandContext, claim: ClaimName): Promise<VolumeRecord> {
  const name = claimText(claim);
  const { volume } = await readClaim(context, claim);
  const id = volume && standbyIdOf(volume.object);
  if (volume === undefined) refuse(`claim ${name} has no data yet, and so no history`);
  if (id === undefined) {
    const back = `To go back, choose one from revoada backup list, and run: revoada backup restore BACKUP --claim ${name} --replace`;
    const start = `To keep a history from now on, run: revoada volume convert ${name} --class CLASS`;
    refuse(`claim ${name} keeps no history, because it has no standby volume. ${back}. ${start}`);
  }
  const record = await requireRecord(context, id);
  if (record.settings.history?.length === 0) refuse(`claim ${name} keeps no history: its class has history: "off"`);
  // A record that an earlier release has stored lacks the setting until the controller rewrites it.
  if (record.settings.history === undefined)
    refuse(`claim ${name} keeps no history until the leader has updated its record: try again`);
  return record;
}

export function isAlive({ nodes }: CommandContext, node: string): boolean {
  return nodes.list().some((one) => one.name === node && one.isAlive);
}

function asHistoryPoint({ number, atMs, reason, note }: KeptPoint): HistoryPoint {
  return { number, atMs, reason, ...(note !== undefined && { note }) };
}

export async function listPoints(context: CommandContext, claim: ClaimName): Promise<History> {
  const record = await recordWithHistory(context, claim);
  const points = availablePoints(record, (node) => isAlive(context, node)).map(asHistoryPoint);
  const last = record.lastRollback;
  const warning = shorteningOf(record);
  return {
    points,
    ...(last && { lastRollback: { atMs: last.atMs, to: last.to, undo: last.undo } }),
    ...(warning !== undefined && { warnings: [warning] }),
  };
}

/** Rejects if the primary does not answer, or cannot open its pool. */
async function requireAblePrimary({ peers }: CommandContext, record: VolumeRecord): Promise<void> {
  const { id, sizeBytes, primary, claim } = record;
  if (record.isSearching || record.outage !== undefined)
    throw new VolumeError("VOLUME_BUSY", record.problems[0]?.message ?? `${claimText(claim)} has no primary`);
  const { refusal } = await peers.ask(primary, { verb: "report", id, sizeBytes });
  if (refusal !== undefined) refuse(`node ${primary}: ${refusal}`);
}

async function untilRecorded(context: CommandContext, id: string, { number, snapshot }: KeptPoint): Promise<KeptPoint> {
  const { clock } = context;
  for (const endMs = clock.monotonicMs() + recordMs; clock.monotonicMs() < endMs; await sleepOrThrow(pollMs, context)) {
    const record = await requireRecord(context, id);
    const point = record.history?.find((one) => one.number === number && one.snapshot === snapshot);
    if (point !== undefined) return point;
    if (lastNumberOf(record) >= number)
      throw new VolumeError("VOLUME_INTERRUPTED", shorteningOf(record) ?? "the volume has moved meanwhile: try again");
  }
  throw new VolumeError("VOLUME_INTERRUPTED", "the leader has not recorded the point");
}

/** Waits for the standbys that answer, have a current copy and want the point. */
export async function untilOnStandbys(
  context: CommandContext,
  id: string,
  { number, snapshot }: KeptPoint,
): Promise<void> {
  const { clock, peers } = context;
  for (const endMs = clock.monotonicMs() + copyMs; clock.monotonicMs() < endMs; await sleepOrThrow(pollMs, context)) {
    const record = await requireRecord(context, id);
    const nodes = record.standbys.filter((one) => one.snapshot !== undefined).map(({ node }) => node);
    const isAwaited = [...(await peers.reports(nodes, record)).values()].some(
      ({ history, refusal, failure, damage }) =>
        (refusal ?? failure ?? damage) === undefined &&
        history?.kept.includes(snapshot) === false &&
        !history.givenUp.includes(number),
    );
    if (!isAwaited) return;
  }
}

export async function takePoint(context: CommandContext, claim: ClaimName, cause: PointCause): Promise<HistoryPoint> {
  const record = await recordWithHistory(context, claim);
  const { id, sizeBytes, primary } = record;
  await requireAblePrimary(context, record);
  const { taken, failure } = await context.peers.ask(primary, { verb: "take-point", id, sizeBytes, cause });
  if (taken === undefined)
    throw new VolumeError(
      "VOLUME_COPY_FAILED",
      `node ${primary} cannot take a point of ${claimText(claim)}: ${failure}`,
    );
  const point = await untilRecorded(context, id, taken);
  await untilOnStandbys(context, id, point);
  return asHistoryPoint(point);
}

/** Waits while the primary fetches a point, as it may after a move or a failover. Rejects if it cannot get it. */
export async function untilOnPrimary(context: CommandContext, id: string, number: number): Promise<KeptPoint> {
  for (; ; await sleepOrThrow(4 * pollMs, context)) {
    const record = await requireRecord(context, id);
    const point = availablePoints(record, (node) => isAlive(context, node)).find((one) => one.number === number);
    if (point === undefined)
      throw new VolumeError("VOLUME_NOT_FOUND", `the history of ${claimText(record.claim)} has no point ${number}`);
    if (point.holders?.includes(record.primary) !== false) return point;
    await requireAblePrimary(context, record);
  }
}

export async function openPoint(
  context: CommandContext,
  holders: Holders,
  claim: ClaimName,
  number: number,
): Promise<AsyncDisposable & { readonly path: string }> {
  const { id, primary } = await recordWithHistory(context, claim);
  if (primary !== context.node.name) refuse(`the history of ${claimText(claim)} can be read only on node ${primary}`);
  const { snapshot } = await untilOnPrimary(context, id, number);
  return (await holders.primaryOf(id)).view(snapshot);
}
