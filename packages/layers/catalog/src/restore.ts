import { randomBytes } from "node:crypto";
import { type Clock, InvariantError, type MachineStore, type RestoreOptions, type Spool } from "@revoada/fabric";
import { compareBytes } from "@revoada/utils";
import { encodeChunk, stageIdBytes, type CatalogCommand, type StagedEntry } from "./core/command.ts";
import { catalogLimits } from "./core/limits.ts";
import { firstDigest } from "./core/restoring.ts";
import type { CommandOutcome } from "./core/result.ts";
import { allSpaces, needsTrees } from "./core/spaces/layout.ts";
import { CatalogSnapshotInvalidError } from "./errors.ts";
import { nextDigest } from "./restore-digest.ts";
import { type SnapshotHeader, SnapshotReader } from "./snapshot.ts";

/** The default limit of a snapshot that has to be held in memory. */
const maxHeldBytes = 536_870_912;

/** No cluster gets this far, and one that continued from here could run out of exact numbers. */
const maxRevision = 2 ** 46;

type Batches = AsyncIterable<readonly StagedEntry[]>;

export interface RestoreParts {
  readonly store: MachineStore;
  readonly clock: Clock;
  readonly maxBytes: number | undefined;
  /** Commits a command. Rejects if it is refused. */
  readonly propose: (command: CatalogCommand) => Promise<CommandOutcome>;
  /** Called before a snapshot with key spaces is staged. */
  readonly enableSpaces: (hasTrees: boolean) => Promise<void>;
  /** What the commit needs in order to skip revisions. */
  readonly skipOf: (header: SnapshotHeader) => RestoreSkip;
}

export type RestoreSkip = Pick<Extract<CatalogCommand, { type: "restore-commit" }>, "wallMs" | "foreignRevision">;

export interface Restored {
  readonly revision: number;
  readonly entries: number;
  /** The revision of the snapshot. */
  readonly from: number;
}

/**
 * Verifies a snapshot, stages it in bounded commands and commits it.
 *
 * The first command announces the digest of all chunks, and a corrupt snapshot must not reach the log, so the chunks are spooled first.
 */
export async function restoreSnapshot(
  { store, clock, maxBytes, propose, enableSpaces, skipOf }: RestoreParts,
  snapshot: AsyncIterable<Uint8Array>,
  { signal, rewrite, transform }: RestoreOptions,
): Promise<Restored> {
  const isHeld = store.spool === undefined || rewrite !== undefined;
  const reader = new SnapshotReader(maxBytes ?? (isHeld ? maxHeldBytes : Number.POSITIVE_INFINITY));
  const read = reader.read(snapshot, signal);
  const batches = rewrite === undefined ? read : rewritten(read, rewrite);
  await using spool = (await store.spool?.()) ?? memorySpool();
  let digest = firstDigest();
  let entries = 0;
  let hasSpaces = false;
  let hasTrees = false;
  for await (const batch of inChunks(transform?.(batches) ?? batches)) {
    if (entries > 0) await new Promise<void>((resolve) => clock.nextTurn(resolve));
    signal?.throwIfAborted();
    const chunk = encodeChunk(batch);
    digest = nextDigest(digest, chunk);
    entries += batch.length;
    hasSpaces ||= batch.some(({ key }) => allSpaces.has(key));
    hasTrees ||= batch.some(({ key }) => needsTrees(key));
    await spool.append(chunk);
  }
  // Also throws if `transform` has not read to the end.
  const header = reader.finish();
  if (header.revision > maxRevision)
    throw new CatalogSnapshotInvalidError(`its revision ${header.revision} is too high`);
  if (hasSpaces) await enableSpaces(hasTrees);
  for await (const command of commandsOf(spool, digest, entries)) {
    signal?.throwIfAborted();
    const outcome = await propose(command.type === "restore-commit" ? { ...command, ...skipOf(header) } : command);
    if (outcome.type === "restored") return { revision: outcome.revision, entries, from: header.revision };
    if (outcome.type !== "staged") break;
  }
  throw new InvariantError("catalog: a restore ended without being committed");
}

async function* rewritten(batches: Batches, rewrite: NonNullable<RestoreOptions["rewrite"]>): Batches {
  const all: StagedEntry[] = [];
  for await (const batch of batches) for (const entry of batch) all.push(entry);
  yield (await rewrite(all)).toSorted((one, other) => compareBytes(one.key, other.key));
}

/** Regroups entries so that each group fits into one command. */
async function* inChunks(batches: Batches): Batches {
  let pending: StagedEntry[] = [];
  let size = 0;
  for await (const batch of batches) {
    for (const entry of batch) {
      const entryBytes = entry.key.length + entry.value.length + 16;
      if (pending.length > 0 && size + entryBytes > catalogLimits.stagedBytes) {
        yield pending;
        pending = [];
        size = 0;
      }
      pending.push(entry);
      size += entryBytes;
    }
  }
  if (pending.length > 0) yield pending;
}

async function* commandsOf(spool: Spool, digest: Uint8Array, entries: number): AsyncIterable<CatalogCommand> {
  const id = new Uint8Array(randomBytes(stageIdBytes));
  yield { type: "restore-begin", id, digest, entries };
  let sequence = 0;
  for await (const chunk of spool.chunks()) yield { type: "restore-chunk", id, sequence: sequence++, chunk };
  yield { type: "restore-commit", id };
}

function memorySpool(): Spool {
  const chunks: Uint8Array[] = [];
  return {
    append: async (chunk) => void chunks.push(chunk),
    async *chunks() {
      yield* chunks;
    },
    [Symbol.asyncDispose]: async () => void (chunks.length = 0),
  };
}
