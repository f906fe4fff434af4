import { claimText, VolumeError } from "@revoada/pod-host/internal/volumes";
import { alignedDelayMs, dayMs, ignore, messageOf, waitAtMost } from "@revoada/utils";
import {
  countedErrors,
  type Damage,
  describeDamage,
  inexactCopy,
  type Outcome,
  strayBlocks,
  type Verification,
  type Verified,
} from "../core/verification.ts";
import type { DigestSource } from "./digest-transfer.ts";
import { Repairer } from "./repairer.ts";
import {
  backoffMs,
  blockDamage,
  isPrimaryAlive,
  isRemote,
  readPrimary,
  type VerifyContext,
  verifyPrimary,
  verifyStandby,
} from "./verify.ts";

const weekMs = 7 * dayMs;
const hourMs = 3_600_000;
const counterPollMs = 10_000;
/** No copy is made while a pool is examined, so that may take only this share of the time. */
const examiningShare = 0.02;
const reportedFailures = 4;

function hasFiles({ isPrimary, store, record }: VerifyContext): boolean {
  return (isPrimary ? store.contents.live : store.state.copy?.since) === record().since;
}

/**
 * Verifies one pool: weekly, under each new primary, when Btrfs counts errors, and on request. It rebuilds a damaged copy.
 *
 * The copy of a former primary consists of its old blocks. So the verification after a move compares what was sent with the original.
 */
export class Verifier {
  #repairer = new Repairer();
  #context: VerifyContext | undefined;
  #stopped: Promise<void> = Promise.resolve();
  #woken = Promise.withResolvers<void>();
  /** Ends the verification that is running. */
  #running: AbortController | undefined;
  #isRequested = false;
  #outcome: Outcome | undefined;
  #failure: string | undefined;
  #failures = 0;
  #retryAtMs = Number.NEGATIVE_INFINITY;
  /** The last verification has failed in this pool. */
  #hasFailedLocally = false;
  #examineAfterMs = Number.NEGATIVE_INFINITY;
  #isRebuilt = false;
  /** Until then, errors on a shared file system are taken to be those of other files. */
  #quietUntilMs = Number.NEGATIVE_INFINITY;
  /** Until then, stray bad blocks are taken to be those of replaced files, which snapshots keep for a while. */
  #replacedUntilMs = Number.NEGATIVE_INFINITY;

  /** Works until the role ends. */
  start(context: VerifyContext): void {
    this.#context = context;
    this.#stopped = this.#stopped.then(() => this.#run(context));
  }

  /** Resolves once the role has ended, and its scrub and clones are gone. */
  get stopped(): Promise<void> {
    return this.#stopped;
  }

  report(): Verification {
    return {
      isPending: this.#running !== undefined || this.#isUnverified(),
      isRequested: this.#isRequested,
      outcome: this.#outcome,
      failure: this.#failure ?? this.#repairer.failure,
    };
  }

  /** A verification that is running may be past a block that has gone bad since, so it starts again. */
  request(): void {
    if (this.#context?.signal.aborted !== false) {
      this.#outcome = { failure: "its pool is not in use", isCompared: false };
      return;
    }
    this.#isRequested = true;
    this.#outcome = undefined;
    this.#repairer.hurry();
    this.#running?.abort();
    this.#woken.resolve();
  }

  /** The role may have got its first files. */
  afterStep(): void {
    if (this.#isUnverified()) this.#woken.resolve();
  }

  /** For a standby whose copies keep failing. Bad metadata makes a pool read-only at the next copy, so the role waits for this. */
  async examine(): Promise<void> {
    const context = this.#context;
    if (context === undefined) return;
    const { store, node, inspector, signal } = context;
    if (store.state.damage === undefined) {
      const startedMs = node.clock.monotonicMs();
      if (startedMs < this.#examineAfterMs) return;
      const scrubbed = await inspector.scrub(signal).finally(() => {
        this.#examineAfterMs = startedMs + Math.max(hourMs, (node.clock.monotonicMs() - startedMs) / examiningShare);
      });
      const damage = blockDamage(context, scrubbed);
      if (damage === undefined) return;
      await this.#record(context, { damage });
    }
    this.#repairer.giveUpPool();
    await this.#repair(context);
  }

  /** Reads the files of a primary for a standby. */
  async offer(...[{ snapshot }, send, signal]: Parameters<DigestSource>): Promise<void> {
    const context = this.#context;
    if (context === undefined) throw new VolumeError("VOLUME_BUSY", "its pool is not open");
    await readPrimary({ ...context, signal: AbortSignal.any([signal, context.signal]) }, snapshot, send);
    this.#woken.resolve();
  }

  #isUnverified(): boolean {
    const context = this.#context;
    if (context === undefined || context.signal.aborted) return true;
    return context.store.state.verified?.since !== context.record().since;
  }

  async #run(context: VerifyContext): Promise<void> {
    const { node, inspector, signal } = context;
    const { clock } = node;
    this.#retryAtMs = Number.NEGATIVE_INFINITY;
    await inspector.sweep().catch(ignore("each verification sweeps again, and reports the error"));
    while (!signal.aborted) {
      this.#woken = Promise.withResolvers();
      if (this.#isRequested || clock.monotonicMs() >= this.#retryAtMs) await this.#verifyIfDue(context);
      await this.#repairIfDue(context);
      const retryMs = this.#retryAtMs - clock.monotonicMs();
      const waitMs = Math.min(alignedDelayMs(counterPollMs, clock), retryMs > 0 ? retryMs : counterPollMs);
      await waitAtMost(waitMs, this.#woken.promise, { clock, signal });
    }
    if (this.#isRequested) this.#answer({ failure: "the volume has moved, or its pool was closed", isCompared: false });
  }

  async #isDue(context: VerifyContext): Promise<boolean> {
    const { store, inspector, node } = context;
    if (this.#isRequested) return true;
    const { verified, damage } = store.state;
    const { count, isShared } = await inspector.errors();
    const hasNewErrors = verified !== undefined && count > verified.errors && damage === undefined;
    // The verification may take hours, in which the pool must not pass for sound.
    if (hasNewErrors && !isShared) await this.#record(context, { damage: countedErrors });
    // Somebody has reset the counters, or a crash has lost their last increase.
    if (verified !== undefined && count < verified.errors)
      await this.#record(context, { damage, verified: { ...verified, errors: count } });
    if (!hasFiles(context) || !isPrimaryAlive(context)) return false;
    if (verified === undefined || this.#isUnverified() || this.#isRebuilt) return true;
    if (store.state.damage?.reason === countedErrors.reason) return true;
    if (hasNewErrors && node.clock.monotonicMs() >= this.#quietUntilMs) return true;
    // An earlier release may have received the copy with wrong ACLs.
    if (!context.isPrimary && verified.hasAttributes === undefined) return true;
    const isSettled = damage === undefined && (context.isPrimary || verified.hasAttributes === true);
    // The clock may have been set back. A program may have replaced its damaged files.
    return Math.abs(node.clock.wallMs() - verified.atMs) >= (isSettled ? weekMs : dayMs);
  }

  async #verifyIfDue(context: VerifyContext): Promise<void> {
    const { clock, logger } = context.node;
    const end = new AbortController();
    try {
      if (!(await this.#isDue(context))) return this.#clearFailures();
      this.#running = end;
      const signal = AbortSignal.any([context.signal, end.signal]);
      const outcome = await waitAtMost(weekMs, this.#verify({ ...context, signal }), { clock });
      if (outcome === undefined) throw new VolumeError("VOLUME_INTERRUPTED", "it did not finish within a week");
      signal.throwIfAborted();
      if (this.#isRequested) this.#answer(outcome);
      this.#clearFailures();
    } catch (error) {
      if (context.signal.aborted || end.signal.aborted) return;
      logger[isRemote(error) ? "info" : "warn"]("cannot verify a pool", { volume: context.record().id, error });
      if (this.#isRequested) return this.#answer({ failure: messageOf(error), isCompared: false });
      this.#failures += 1;
      if (this.#failures >= reportedFailures) this.#failure = messageOf(error);
      this.#hasFailedLocally = !isRemote(error);
      this.#retryAtMs = clock.monotonicMs() + backoffMs(this.#failures);
    } finally {
      end.abort();
      if (this.#running !== undefined) {
        this.#running = undefined;
        context.node.tellController(context.record().id);
      }
    }
  }

  async #verify(context: VerifyContext): Promise<Outcome> {
    const { store, inspector, node, record, isPrimary, signal } = context;
    if (!hasFiles(context)) throw new VolumeError("VOLUME_BUSY", "it has not got the files yet");
    const before = await inspector.errors();
    // In a damaged pool these may fail, which must not hide the damage.
    const [tidied] = await Promise.allSettled([this.#tidy(context)]);
    const found = await (isPrimary
      ? verifyPrimary(context)
      : verifyStandby(context, this.#isRequested, this.#isRebuilt));
    const nowMs = node.clock.monotonicMs();
    if (isPrimary && (store.state.damage?.files.length ?? 0) > 0) this.#replacedUntilMs = nowMs + dayMs;
    const damage = found.damage === strayBlocks && nowMs < this.#replacedUntilMs ? undefined : found.damage;
    signal.throwIfAborted();
    if (damage === undefined && tidied.status === "rejected") throw tidied.reason;
    // Reading a known bad block counts it again. Other errors since the start call for another verification.
    const { count } =
      found.damage === undefined && store.contents.setAside.length === 0 ? before : await inspector.errors();
    if (damage === undefined) {
      if (count > (store.state.verified?.errors ?? count)) this.#quietUntilMs = node.clock.monotonicMs() + hourMs;
      this.#repairer = new Repairer();
    }
    // An inexact copy is excused until it has been rebuilt.
    const hasAttributes = found.isCompared && found.lacksAttributes !== true && damage !== inexactCopy;
    this.#isRebuilt = false;
    const verified = { atMs: node.clock.wallMs(), since: record().since, errors: count, hasAttributes };
    await this.#record(context, { damage, verified });
    node.metrics.count("revoada_standby_verifications_total", 1, { outcome: damage ? "damaged" : "sound" });
    return { ...found, damage };
  }

  /** A scrub also reads the blocks of deleted files that are not freed yet. */
  async #tidy({ inspector, store }: VerifyContext): Promise<void> {
    await inspector.sweep();
    if (store.state.damage !== undefined) await store.pool.reclaim();
  }

  #clearFailures(): void {
    this.#failure = undefined;
    this.#failures = 0;
    this.#hasFailedLocally = false;
    this.#retryAtMs = Number.NEGATIVE_INFINITY;
  }

  #answer(outcome: Outcome): void {
    this.#isRequested = false;
    this.#outcome = outcome;
  }

  async #record(
    { store, node, record }: VerifyContext,
    change: { readonly damage: Damage | undefined; readonly verified?: Verified },
  ): Promise<void> {
    const { logger, tellController } = node;
    const claim = claimText(record().claim);
    if (change.damage === inexactCopy) logger.info("a copy has the wrong ACLs of an earlier release", { claim });
    else if (change.damage !== undefined)
      logger.warn("a pool is damaged", { claim, damage: describeDamage(change.damage) });
    else if (store.state.damage !== undefined) logger.info("a pool is sound again", { claim });
    await store
      .exclusively(() => store.note(change))
      .catch((error: unknown) => logger.warn("cannot save the result of a verification", { claim, error }));
    tellController(record().id);
  }

  async #repairIfDue(context: VerifyContext): Promise<void> {
    const { damage } = context.store.state;
    if (context.isPrimary || damage === undefined || this.#isRequested || context.signal.aborted) return;
    // A verification comes first, since it saves the files that differ. But the damage may keep it from finishing.
    const awaitsVerification = this.#isUnverified() || this.#isRebuilt || damage.reason === countedErrors.reason;
    if (!awaitsVerification || this.#hasFailedLocally) await this.#repair(context);
  }

  async #repair(context: VerifyContext): Promise<void> {
    if (!(await this.#repairer.attempt(context))) return;
    this.#isRebuilt = true;
    this.#clearFailures();
    this.#woken.resolve();
  }
}
