import { claimText, VolumeError } from "@revoada/pod-host/internal/volumes";
import { messageOf } from "@revoada/utils";
import { compareSnapshots } from "../core/snapshot-name.ts";
import { badMetadata } from "../core/verification.ts";
import { findUnreadable, type Paths } from "./comparison.ts";
import { fetchDigests } from "./digest-transfer.ts";
import { StandbySpace } from "./standby-space.ts";
import { fetchCopy, type Offer } from "./transfer.ts";
import { backoffMs, isPrimaryAlive, isRemote, rescueFiles, type VerifyContext } from "./verify.ts";

/** The files that the primary cannot read from its disk. Undefined while it runs without the service. */
async function unreadableOnPrimary(context: VerifyContext): Promise<Paths | undefined> {
  const end = new AbortController();
  try {
    const digests = await fetchDigests(
      { ...context, signal: AbortSignal.any([context.signal, end.signal]) },
      undefined,
    );
    return digests && (await findUnreadable(digests)).unreadable;
  } finally {
    end.abort();
  }
}

async function replaceCopy(context: VerifyContext, offer: Offer, signal: AbortSignal): Promise<void> {
  const { snapshot } = offer;
  const chunks = new StandbySpace(context).guard(offer, true);
  const { store, record, inspector } = context;
  const { since } = record();
  const { copy } = store.state;
  if (chunks === undefined || (copy?.since === since && compareSnapshots(snapshot, copy.snapshot) < 0))
    throw new VolumeError("VOLUME_INTERRUPTED", "the primary has older data than this copy");
  const commit = (install: () => Promise<void>): Promise<void> =>
    store.exclusively(async () => {
      signal.throwIfAborted();
      try {
        store.interrupt(undefined, new VolumeError("VOLUME_BUSY", "its copy is being replaced"));
        await install();
        // The other snapshots share the damaged blocks. The points are fetched again.
        await store.update({ snapshots: [snapshot], copy: { since, snapshot } });
        await store.keepOnly([snapshot]);
      } finally {
        await store.reread();
      }
    });
  await inspector.receiveAgain(snapshot, chunks, commit, signal);
}

/** Fetches all files again, and then deletes the damaged copy. */
function rebuildCopy(context: VerifyContext): Promise<void> {
  const { node, record, betweenSteps, signal } = context;
  const { id, since, primary } = record();
  const request = { id, since, snapshots: [], isFull: true, maxAgeMs: 0 };
  return betweenSteps(() =>
    fetchCopy(node, { primary, request, signal }, (offer, stalled) => replaceCopy(context, offer, stalled)),
  );
}

/**
 * Repairs a damaged standby: first by a second copy in its pool, and if that does not help, by a new pool. The old copy may have files that the
 * primary cannot read, so it goes only after the primary has read them all.
 */
export class Repairer {
  /** Why the last attempt has failed. */
  failure: string | undefined;
  #attempts = 0;
  #dueMs = Number.NEGATIVE_INFINITY;
  #needsNewPool = false;

  /** Ends the pause after the last attempt. */
  hurry(): void {
    this.#dueMs = Number.NEGATIVE_INFINITY;
  }

  /** For a pool that takes no more copies. */
  giveUpPool(): void {
    this.#needsNewPool = true;
  }

  /** Makes an attempt if one is due. True if it has replaced the copy or the pool. */
  async attempt(context: VerifyContext): Promise<boolean> {
    const { clock, logger, tellController } = context.node;
    const { id, claim } = context.record();
    if (clock.monotonicMs() < this.#dueMs || !isPrimaryAlive(context)) return false;
    try {
      await this.#repair(context);
      this.failure = undefined;
      return true;
    } catch (error) {
      if (context.signal.aborted) return false;
      this.#needsNewPool ||= !isRemote(error);
      this.failure = messageOf(error);
      logger.warn("cannot rebuild a damaged copy", { claim: claimText(claim), error });
      return false;
    } finally {
      this.#attempts += 1;
      this.#dueMs = clock.monotonicMs() + backoffMs(this.#attempts);
      tellController(id);
    }
  }

  async #repair(context: VerifyContext): Promise<void> {
    const { store, node, record } = context;
    const claim = claimText(record().claim);
    const unreadable = await unreadableOnPrimary(context);
    if (unreadable !== undefined && unreadable.count > 0) {
      await rescueFiles(context, unreadable);
      throw new VolumeError("VOLUME_BUSY", "the primary is damaged too, so this copy is kept");
    }
    const needsNewPool = this.#needsNewPool || store.state.damage?.reason === badMetadata.reason;
    if (unreadable !== undefined && needsNewPool && store.contents.setAside.length === 0) {
      node.logger.warn("replacing a damaged pool", { claim });
      context.replacePool();
      this.#needsNewPool = false;
      return;
    }
    node.logger.info("rebuilding a damaged copy", { claim });
    await rebuildCopy(context);
    this.#needsNewPool = true;
  }
}
