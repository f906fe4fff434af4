/** `revoada volume move` for standby volumes. The command asks for the two steps, and the controller takes them. */
import type { MoveProgress } from "@revoada/pod-host/internal/client";
import type { StandbyMoveOptions } from "@revoada/pod-host/internal/keys";
import {
  checkPods,
  type ClaimName,
  claimsOf,
  claimText,
  readClaim,
  usersOf,
  VolumeError,
} from "@revoada/pod-host/internal/volumes";
import { sleepOrThrow } from "@revoada/utils";
import { isInTopology } from "@revoada/workload/internal/agent";
import {
  controllerOf,
  type Node,
  nodeOfClaim,
  standbyIdOf,
  type StorageClass,
  storageClassRef,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { VolumeRecord } from "../core/record.ts";
import { describeDamage, type Outcome } from "../core/verification.ts";
import { refuse } from "../requests.ts";
import {
  changeRecord,
  type CommandContext,
  pollMs,
  recordOfClaim,
  requireRecord,
  runtimeProblemOn,
} from "./context.ts";
import { verifyOn } from "./verify.ts";

/** A move ends this long after its command has died. */
const lifetimeMs = 30_000;

/** A pod needs all its volumes on one node. */
async function withCompanions(context: CommandContext, first: ClaimName, to: string): Promise<readonly VolumeRecord[]> {
  const records = [await recordOfClaim(context, first)];
  for (const record of records) {
    for (const name of (await usersOf(context, [record.claim])).flatMap(({ object }) => claimsOf(object))) {
      const { claim, volume } = await readClaim(context, name);
      if (controllerOf(claim.object)?.kind === "Pod") continue;
      if ((nodeOfClaim(claim.object) ?? to) !== to)
        refuse(
          `its pods also have a local volume, which it follows. Run: revoada volume move ${claimText(name)} --to ${to}`,
        );
      const id = volume && standbyIdOf(volume.object);
      if (id !== undefined && records.every((known) => known.id !== id)) records.push(await requireRecord(context, id));
    }
  }
  return records.filter(({ primary }) => primary !== to);
}

async function check(context: CommandContext, record: VolumeRecord, to: string): Promise<void> {
  const { objects, peers } = context;
  const { id, sizeBytes, move, primary } = record;
  const name = claimText(record.claim);
  if (move !== undefined && move.to !== to && move.to !== primary)
    throw new VolumeError("VOLUME_BUSY", `claim ${name} is moving to node ${move.to}`);
  if (record.pendingRollback !== undefined) throw new VolumeError("VOLUME_BUSY", `claim ${name} is being rolled back`);
  if (record.isSearching || record.outage !== undefined)
    refuse(record.problems[0]?.message ?? `${name} has no primary`);
  const source = await peers.ask(primary, { verb: "report", id, sizeBytes });
  if (source.refusal !== undefined) refuse(`node ${primary}: ${source.refusal}`);
  const problem = source.isInUse ? await runtimeProblemOn(context, primary) : undefined;
  if (problem !== undefined) refuse(`node ${primary}: ${problem}. See: revoada volume failover ${name}`);
  const { refusal } = await peers.ask(to, { verb: "report", id, sizeBytes, dataBytes: source.usedBytes });
  if (refusal !== undefined) refuse(`node ${to}: ${refusal}`);
  const storageClass = await objects.get(storageClassRef((await readClaim(context, record.claim)).claim.object));
  const target = await objects.get({ kind: "Node", name: to });
  if (storageClass && target && !isInTopology(objectOf<StorageClass>(storageClass), objectOf<Node>(target)))
    refuse(`the allowedTopologies of the class of ${name} exclude node ${to}`);
}

function progressOf({ claim, primary }: VolumeRecord, to: string, step: MoveProgress["step"]): MoveProgress {
  return { step, ...claim, from: primary, to, bytes: 0, totalBytes: 0, isIncremental: true };
}

/** Resolves with the present record. Rejects if the controller has given the move up. */
async function renew(context: CommandContext, id: string, to: string, isReady: boolean): Promise<VolumeRecord> {
  const record = await requireRecord(context, id);
  if (record.primary === to) return record;
  if (record.move?.to !== to) {
    const cause =
      record.problems.find(({ failsHealth }) => failsHealth)?.message ?? `node ${to} got no copy: see its log`;
    throw new VolumeError("VOLUME_INTERRUPTED", `${cause}; ${claimText(record.claim)} stays on node ${record.primary}`);
  }
  const move = { to, isReady, untilMs: context.clock.wallMs() + lifetimeMs };
  if (record.move.isReady !== isReady || move.untilMs - record.move.untilMs > lifetimeMs / 3)
    await changeRecord(context, id, (now) => (now.move?.to === to ? { ...now, move } : now));
  return record;
}

function requireSound({ claim, primary }: VolumeRecord, to: string, outcome: Outcome): void {
  const stays = `${claimText(claim)} stays on node ${primary}`;
  if (outcome.damage !== undefined) {
    const cause = `the copy on node ${to} is damaged: ${describeDamage(outcome.damage)}`;
    throw new VolumeError("VOLUME_DAMAGED", `${cause}; ${stays}. Try again when the copy is rebuilt`);
  }
  if (outcome.failure !== undefined)
    throw new VolumeError("VOLUME_INTERRUPTED", `cannot verify the copy on node ${to}: ${outcome.failure}; ${stays}`);
}

async function* carryOut(
  context: CommandContext,
  records: readonly VolumeRecord[],
  to: string,
  { skipsVerification = false }: StandbyMoveOptions,
): AsyncGenerator<MoveProgress, void> {
  const renewAll = (isReady: boolean): Promise<readonly VolumeRecord[]> =>
    Promise.all(records.map(({ id }) => renew(context, id, to, isReady)));
  const move = { to, isReady: false, untilMs: context.clock.wallMs() + lifetimeMs };
  for (const { id } of records) await changeRecord(context, id, (record) => ({ ...record, move }));
  for (const [index, record] of records.entries()) {
    for (; (await renewAll(false))[index]?.primary !== to; await sleepOrThrow(pollMs, context)) {
      const reports = await context.peers.reports([record.primary, to], record);
      const { isCaughtUp, receivedBytes: bytes = 0, copy } = reports.get(to) ?? {};
      if (isCaughtUp === true) break;
      const totalBytes = copy === undefined ? (reports.get(record.primary)?.usedBytes ?? 0) : 0;
      yield { ...progressOf(record, to, "copying"), bytes, totalBytes };
    }
  }
  for (const record of skipsVerification ? [] : records) {
    yield progressOf(record, to, "verifying");
    requireSound(record, to, await verifyOn(context, record, to, () => renewAll(false)));
  }
  for (const record of records) yield progressOf(record, to, "stopping");
  while ((await renewAll(true)).some(({ primary }) => primary !== to)) await sleepOrThrow(pollMs, context);
}

export async function* moveStandby(
  context: CommandContext,
  claim: ClaimName,
  to: string,
  options: StandbyMoveOptions = {},
): AsyncGenerator<MoveProgress, void> {
  const first = await recordOfClaim(context, claim);
  if (first.primary === to) return yield progressOf(first, to, "unchanged");
  const records = await withCompanions(context, claim, to);
  const claims = records.map((record) => record.claim);
  await checkPods(context, claims, to);
  for (const record of records) await check(context, record, to);
  let outcome = "failed";
  try {
    yield* carryOut(context, records, to, options);
    outcome = "moved";
  } finally {
    context.metrics.count("revoada_volume_moves_total", 1, { outcome });
    const withoutMove = (now: VolumeRecord): VolumeRecord => (now.move?.to === to ? { ...now, move: undefined } : now);
    // Otherwise it expires.
    if (outcome === "failed") await Promise.allSettled(records.map(({ id }) => changeRecord(context, id, withoutMove)));
  }
  for (const record of records) yield progressOf(record, to, "moved");
}
