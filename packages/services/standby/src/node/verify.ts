/** One verification of one pool. */
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { FabricError } from "@revoada/fabric";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { sleepOrThrow, unlessAborted } from "@revoada/utils";
import { keptFilesName, rescuedFilesName } from "../core/damage.ts";
import { sinceOf } from "../core/snapshot-name.ts";
import { headroomBytes } from "../core/space.ts";
import { badMetadata, type Damage, inexactCopy, type Outcome, strayBlocks } from "../core/verification.ts";
import { compare, damageOf, type Findings, findUnreadable, type Paths } from "./comparison.ts";
import { fetchDigests } from "./digest-transfer.ts";
import type { Clone, FileDigest, Inspector, ScrubResult } from "./inspector.ts";
import { dropUnreadablePoints } from "./point-damage.ts";
import type { RoleContext } from "./role.ts";

const roomCheckMs = 1_000;
const maxBackoffMs = 6 * 3_600_000;

export interface VerifyContext extends RoleContext {
  readonly inspector: Inspector;
  readonly isPrimary: boolean;
  /** Runs work while the role does none, so that a standby's copy stays the same. */
  readonly betweenSteps: <Result>(work: () => Promise<Result>) => Promise<Result>;
  /** Ends the role and deletes the pool, so that a new one is made. */
  readonly replacePool: () => void;
}

/** Each attempt may read a whole volume, so the pauses grow fast. */
export function backoffMs(attempts: number): number {
  return Math.min(250 * 4 ** attempts, maxBackoffMs);
}

export function isPrimaryAlive({ isPrimary, node, record }: VerifyContext): boolean {
  return isPrimary || node.nodes.list().some(({ name, isAlive }) => name === record().primary && isAlive);
}

/** True for an error of the other node or of the link, which says nothing about this pool. */
export function isRemote(error: unknown): boolean {
  return error instanceof FabricError && (error.retryable || error.code.startsWith("TRANSPORT_"));
}

/** A clone keeps old blocks while the volume changes. So the signal of `work` aborts when the pool runs short. */
async function whileRoomLasts<Result>(
  { node: { clock }, store, signal: given }: VerifyContext,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const end = new AbortController();
  const signal = AbortSignal.any([given, end.signal]);
  const nextFreeBytes = async (): Promise<number> => {
    await sleepOrThrow(roomCheckMs, { clock, signal });
    const { freeBytes, pendingBytes, spareBytes } = await store.pool.space();
    // The limit of a pool makes way for snapshots, so only the disk counts.
    return freeBytes + pendingBytes + spareBytes;
  };
  const watch = async (): Promise<never> => {
    let freeBytes = await nextFreeBytes();
    // That comes before the snapshots of the copies must go. A full volume must still be able to move.
    const floorBytes = Math.min(1.25 * headroomBytes, freeBytes / 2);
    while (freeBytes >= floorBytes) freeBytes = await nextFreeBytes();
    throw new VolumeError("VOLUME_BUSY", "its pool is too full to keep a snapshot while it is read");
  };
  watch().catch((error: unknown) => end.abort(error));
  try {
    return await work(signal);
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  } finally {
    end.abort();
  }
}

/** Reads a snapshot of the primary, or else its present files. */
export async function readPrimary<Result>(
  context: VerifyContext,
  wanted: string | undefined,
  read: (digests: AsyncIterable<FileDigest>, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { store, record, inspector } = context;
  await using clone = await store.exclusively(() => {
    context.signal.throwIfAborted();
    // A clone of the live files counts as a change of them, and a closed term must have none.
    const snapshot = wanted ?? store.state.closed?.snapshot;
    if (snapshot === undefined) return inspector.clone({ live: record().since });
    if (store.state.snapshots.includes(snapshot)) return inspector.clone({ snapshot });
    throw new VolumeError("VOLUME_BUSY", "it no longer has the snapshot of this copy");
  });
  return await whileRoomLasts(context, (signal) => read(clone.digests(signal), signal));
}

/** For bad blocks that belong to no file of the volume. Those in files that were set aside have no copy from which to repair them. */
export function blockDamage({ store }: VerifyContext, scrubbed: ScrubResult | undefined): Damage | undefined {
  if (scrubbed === undefined || scrubbed.badBlocks === 0) return undefined;
  if (scrubbed.hasBadMetadata) return badMetadata;
  return store.contents.setAside.length > 0 ? undefined : { reason: "a scrub found bad blocks in its pool", files: [] };
}

export async function verifyPrimary(context: VerifyContext): Promise<Outcome> {
  const scrubbed = await context.inspector.scrub(context.signal);
  if (scrubbed?.badBlocks === 0) return { isCompared: false };
  const ofBlocks = blockDamage(context, scrubbed);
  try {
    const ofFiles = damageOf(await readPrimary(context, undefined, findUnreadable));
    const isStray = ofBlocks !== undefined && ofBlocks !== badMetadata;
    // A pool that is not scrubbed shows its damage only in the files, which a person may have replaced since.
    const mayBeInPoints = isStray || context.store.state.damage !== undefined;
    if (ofFiles === undefined && mayBeInPoints) await dropUnreadablePoints(context);
    return { damage: ofFiles ?? (isStray ? strayBlocks : ofBlocks), isCompared: false };
  } catch (error) {
    // The damage may be what keeps the files from being listed.
    if (ofBlocks === undefined) throw error;
    return { damage: ofBlocks, isCompared: false };
  }
}

/** True until a former primary has compared its own blocks with what it has sent. */
function hasOriginals({ store, record }: VerifyContext): boolean {
  const { newest, verified } = store.state;
  return verified?.since !== record().since && sinceOf(newest) >= (verified?.since ?? 1);
}

/** Both versions match their checksums, so nothing proves that the primary's is the right one. */
async function setDifferentAside(context: VerifyContext, clone: Clone, findings: Findings): Promise<void> {
  const { store, record, node } = context;
  const { different, otherAttributes } = findings;
  if (different.count + otherAttributes.count === 0) return;
  const name = keptFilesName(record().since, hasOriginals(context), node.random.bytes(4).toHex());
  // Directories have attributes too, and only the whole clone keeps those.
  const isWhole = different.count > different.first.length || otherAttributes.count > 0;
  await store.exclusively(async () => {
    await clone.setAside(name, isWhole ? "all" : different.first);
    await store.reread();
  });
}

/** Keeps a copy's versions of the files that the primary cannot read. A person has to replace those, and a wrong replacement is copied too. */
export async function rescueFiles({ store, record, inspector }: VerifyContext, paths: Paths): Promise<void> {
  const name = rescuedFilesName(record().since, hash("sha256", paths.first.join("\0")).slice(0, 8));
  await store.exclusively(async () => {
    const snapshot = store.state.copy?.snapshot;
    if (paths.count === 0 || snapshot === undefined || store.contents.setAside.some((path) => path.endsWith(name)))
      return;
    await using clone = await inspector.clone({ snapshot });
    await clone.setAside(name, paths.count > paths.first.length ? "all" : paths.first);
    await store.reread();
  });
}

/** True if only attributes differ, in a copy whose attributes were never compared. A former primary has the right ones. */
function isOnlyInexact(context: VerifyContext, { unreadable, different, missing, otherAttributes }: Findings): boolean {
  if (otherAttributes.count === 0 || unreadable.count + different.count + missing.count > 0) return false;
  return context.store.state.verified?.hasAttributes !== true && !hasOriginals(context);
}

async function compareCopy(context: VerifyContext, isRebuilt: boolean): Promise<Outcome> {
  const { store, inspector, betweenSteps } = context;
  const started = await betweenSteps(async () => {
    const snapshot = store.state.copy?.snapshot;
    if (snapshot === undefined) throw new VolumeError("VOLUME_BUSY", "it has no copy yet");
    const originals = await fetchDigests(context, snapshot);
    return { originals, clone: await inspector.clone({ snapshot }) };
  });
  const { originals } = started;
  await using clone = started.clone;
  const findings = await whileRoomLasts(context, (signal) =>
    unlessAborted(
      originals === undefined ? findUnreadable(clone.digests(signal)) : compare(clone.digests(signal), originals),
      signal,
    ),
  );
  if (!isRebuilt && isOnlyInexact(context, findings)) return { damage: inexactCopy, isCompared: true };
  const damage = damageOf(findings);
  // A copy that cannot be rebuilt shows the same differences each time.
  if (!isDeepStrictEqual(damage, store.state.damage)) await setDifferentAside(context, clone, findings);
  if (damage !== undefined) await rescueFiles(context, findings.rescued);
  const isCompared = originals !== undefined;
  return { damage, isCompared, ...(isCompared && !findings.hasAttributes && { lacksAttributes: true }) };
}

/** A command gets a scrub even if the primary cannot be reached. */
export async function verifyStandby(
  context: VerifyContext,
  isRequested: boolean,
  isRebuilt: boolean,
): Promise<Outcome> {
  const scrub = async (): Promise<Damage | undefined> =>
    blockDamage(context, await context.inspector.scrub(context.signal));
  let compared: Outcome;
  try {
    compared = await compareCopy(context, isRebuilt);
  } catch (error) {
    const damage = isRemote(error) && !isRequested ? undefined : await scrub();
    if (damage === undefined) throw error;
    return { damage, isCompared: false };
  }
  return { ...compared, damage: compared.damage ?? (await scrub()) };
}
