/** Rolls a claim's files back. Nothing but the last transaction changes them, and all before it ends with the claim's hold. */
import { FabricError, isFabricError, type ObjectWrite, type Revision } from "@revoada/fabric";
import { holdClaims, type ClaimHold, type ClaimName, claimText, VolumeError } from "@revoada/pod-host/internal/volumes";
import { poll } from "@revoada/utils";
import { type HistoryPoint, holdRef, type VolumeHold } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { KeptPoint } from "../core/points.ts";
import type { RecordedRollback, VolumeRecord } from "../core/record.ts";
import type { Report } from "../core/report.ts";
import { rolledBack } from "../core/rollback.ts";
import type { RollbackOrder } from "../history.ts";
import { recordOf, recordRef, recordValue } from "../records.ts";
import { changeRecord, type CommandContext, requireRecord } from "./context.ts";
import { recordWithHistory, takePoint, untilOnPrimary, untilOnStandbys } from "./points.ts";
import { checkRecord, reportsOn, targetIn } from "./rollback-check.ts";

const pollMs = 100;
/** Outlasts an election, and the hold of a node that has died. */
const patienceMs = 30_000;
const reason = "being rolled back";

/** A volume to which no pod writes. */
interface Closed {
  readonly record: VolumeRecord;
  readonly revision: Revision;
  readonly target: KeptPoint;
  readonly reports: ReadonlyMap<string, Report>;
}

/** Repeats a step until it has a result, also through an election. `whyNot` is the error once the patience has run out. */
async function persist<Result>(
  context: CommandContext,
  step: () => Promise<Result | undefined>,
  whyNot: string,
): Promise<Result> {
  let failure: FabricError | undefined;
  const attempt = async (): Promise<Result | undefined> => {
    failure = undefined;
    try {
      return await step();
    } catch (error) {
      const mayPass = isFabricError(error) && (error.retryable || error.code === "RAFT_OUTCOME_UNKNOWN");
      if (!mayPass || error instanceof VolumeError) throw error;
      failure = error;
      return undefined;
    }
  };
  const { clock, signal } = context;
  const result = await poll(attempt, { clock, signal, intervalMs: pollMs, withinMs: patienceMs });
  if (result === undefined) throw failure ?? new VolumeError("VOLUME_BUSY", whyNot);
  return result;
}

/** One order, from its hold to its commit. */
class Rollback {
  readonly #context: CommandContext;
  readonly #order: RollbackOrder;
  readonly #hold: ClaimHold;
  readonly #before: VolumeRecord;
  readonly #name: string;
  #isInDoubt = false;

  constructor(context: CommandContext, order: RollbackOrder, hold: ClaimHold, before: VolumeRecord) {
    this.#context = { ...context, signal: hold.signal };
    this.#order = order;
    this.#hold = hold;
    this.#before = before;
    this.#name = claimText(before.claim);
  }

  /** Pins the point, and keeps also those pods off the volume that do not pass the scheduler. */
  async announce(): Promise<void> {
    const context = this.#context;
    const withPending = (record: VolumeRecord): VolumeRecord => ({
      ...record,
      pendingRollback: { hold: this.#hold.id, to: targetIn(context, record, this.#order.to).number },
    });
    await persist(context, () => changeRecord(context, this.#before.id, withPending).then(() => true), this.#unsettled);
  }

  /** Waits until the primary has closed its term, and makes a point of the snapshot that has every write. */
  async takeUndo(): Promise<HistoryPoint> {
    const { claim, primary } = this.#before;
    const whyNot = `a pod may still use ${this.#name} on node ${primary}, or its pool fails: see revoada health`;
    await persist(this.#context, () => this.#closed(), whyNot);
    const cause = { reason: "rollback", note: `to point ${this.#order.to}` } as const;
    return persist(this.#context, () => takePoint(this.#context, claim, cause), this.#unsettled);
  }

  /** Only `RAFT_OUTCOME_UNKNOWN` leaves open whether it has happened. */
  commit(undo: HistoryPoint): Promise<RecordedRollback> {
    // The commit ends the hold, which must not end the search for its outcome.
    const context = { ...this.#context, signal: new AbortController().signal };
    return persist(context, () => this.#attemptCommit(undo), this.#unsettled).catch((cause: unknown) => {
      const message = `it is not known whether ${this.#name} was rolled back; repeat the command to finish it`;
      throw this.#isInDoubt ? new FabricError("RAFT_OUTCOME_UNKNOWN", message, { cause }) : cause;
    });
  }

  get #unsettled(): string {
    return `claim ${this.#name} or its app keeps changing; nothing was rolled back`;
  }

  #interrupted(cause: string): VolumeError {
    return new VolumeError("VOLUME_INTERRUPTED", `${cause}; ${this.#name} was not rolled back`);
  }

  /** Undefined while the term is open. */
  async #closed(): Promise<Closed | undefined> {
    const { id, since } = this.#before;
    const stored = await this.#context.objects.get(recordRef(id));
    const record = recordOf(stored);
    if (stored === undefined || record?.isDeleted !== false) throw this.#interrupted("its volume was deleted");
    if (record.since !== since) throw this.#interrupted(`the volume has gone to node ${record.primary}`);
    if (record.pendingRollback?.hold !== this.#hold.id) throw this.#interrupted("its hold has expired");
    const target = targetIn(this.#context, record, this.#order.to);
    const reports = await reportsOn(this.#context, record);
    const { closed, live } = reports.get(record.primary) ?? {};
    const isClosed = closed?.term === record.term && closed.snapshot === record.final;
    if (!isClosed || live !== since || record.origin !== undefined) return undefined;
    return { record, revision: stored.revision, target, reports };
  }

  /** Undefined until the primary has read the record with both points, and so keeps them. */
  #next({ record, target, reports }: Closed, { number }: HistoryPoint): VolumeRecord | undefined {
    const undo = record.history?.find((point) => point.number === number && point.snapshot === record.final);
    const { recorded = 0, kept = [] } = reports.get(record.primary)?.history ?? {};
    if (recorded < number) return undefined;
    if (undo === undefined || !kept.includes(undo.snapshot) || !kept.includes(target.snapshot))
      throw this.#interrupted(`node ${record.primary} no longer has point ${target.number} or ${number}`);
    const atMs = Math.floor(this.#context.clock.wallMs());
    return rolledBack(record, { id: this.#order.id, target, undo, atMs }, reports);
  }

  async #attemptCommit(undo: HistoryPoint): Promise<RecordedRollback | undefined> {
    const { objects } = this.#context;
    const { id, claim } = this.#before;
    // The hold first: a commit expects it, so once it is gone, the record tells the outcome for good.
    const held = await objects.get(holdRef(claim));
    const { lastRollback } = await requireRecord(this.#context, id);
    if (lastRollback?.id === this.#order.id) return lastRollback;
    if (held?.lease === undefined || objectOf(held).metadata.uid !== this.#hold.id) {
      this.#isInDoubt = false;
      throw this.#interrupted("its hold has expired");
    }
    this.#hold.signal.throwIfAborted();
    const closed = await this.#closed();
    const next = closed && this.#next(closed, undo);
    if (closed === undefined || next === undefined) return undefined;
    const further = (await this.#order.alongside?.(undo)) ?? { expect: [], writes: [] };
    const ref = recordRef(id);
    const expect = [{ ref, revision: closed.revision }, { ref: held.ref, revision: held.revision }, ...further.expect];
    const writes: readonly ObjectWrite[] = [
      { type: "put", ref, value: recordValue(next) },
      { type: "delete", ref: held.ref },
      ...further.writes,
    ];
    const { succeeded } = await objects.write({ expect, writes }).catch((error: unknown) => {
      this.#isInDoubt ||= isFabricError(error, "RAFT_OUTCOME_UNKNOWN");
      throw error;
    });
    return succeeded ? next.lastRollback : undefined;
  }
}

/** Waits for the hold of another rollback, which may have died or may be this order. Resolves with the order's outcome if it is committed. */
function holdFor(
  context: CommandContext,
  claim: ClaimName,
  { id, to }: RollbackOrder,
): Promise<{ readonly record: VolumeRecord; readonly hold: ClaimHold } | RecordedRollback> {
  const attempt = async (): Promise<{ record: VolumeRecord; hold: ClaimHold } | RecordedRollback | undefined> => {
    const other = await context.objects.get(holdRef(claim));
    const record = await recordWithHistory(context, claim);
    if (record.lastRollback?.id === id) return record.lastRollback;
    if (other?.lease !== undefined && objectOf<VolumeHold>(other).spec?.reason === reason) return undefined;
    await checkRecord(context, record, to);
    // The pods still run.
    await untilOnStandbys(context, record.id, await untilOnPrimary(context, record.id, to));
    return {
      record,
      hold: await holdClaims(context, [claim], { reason, target: record.primary, signal: context.signal }),
    };
  };
  return persist(context, attempt, `claim ${claimText(claim)} is ${reason} by another command`);
}

/** Yields lines for people, and returns the rollback. It ignores `onStep`. */
export async function* rollbackSteps(
  context: CommandContext,
  claim: ClaimName,
  order: RollbackOrder,
): AsyncGenerator<string, RecordedRollback> {
  const start = await holdFor(context, claim, order);
  if (!("hold" in start)) return start;
  await using hold = start.hold;
  const rollback = new Rollback(context, order, hold, start.record);
  await rollback.announce();
  yield `stopping the pods of ${claimText(claim)}`;
  await order.beforeStop?.();
  // Its result does not matter: a pod on a dead node, as after a failover, cannot write to the primary.
  await hold.stopPods({ keepsData: true });
  yield "keeping the present files as a point";
  const done = await rollback.commit(await rollback.takeUndo());
  context.logger.info("rolled a volume back", { claim: claimText(claim), to: done.to, undo: done.undo });
  return done;
}

/** Resolves with the point that undoes it. */
export async function rollBack(context: CommandContext, claim: ClaimName, order: RollbackOrder): Promise<HistoryPoint> {
  await using steps = rollbackSteps(context, claim, order);
  let step = await steps.next();
  for (; step.done !== true; step = await steps.next()) order.onStep?.(step.value);
  return { number: step.value.undo, atMs: step.value.atMs, reason: "rollback" };
}
