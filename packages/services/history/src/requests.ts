/** Carries out a project's requests, one at a time. The journal, and not a status, says which one has begun. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { type Schema, validate } from "@revoada/service-kit";
import { isDefect, messageOf, sleep } from "@revoada/utils";
import {
  historyGroup,
  type HistoryOrder,
  type HistoryRequest,
  type HistoryRequestStatus,
  refOf,
  timeOf,
} from "@revoada/workload/internal/objects";
import { refuse } from "./core/refusal.ts";
import { type RevisionAt, syncPoints, takePoint } from "./points.ts";
import { type Job, readSource, type Source } from "./project.ts";
import { listStored, validObjects } from "./reader.ts";
import type { Journal } from "./records.ts";
import { operationIdOf, RequestLease, takeLeaseFor } from "./request-lease.ts";
import { rollBack } from "./rollback.ts";
import { hasEnded, StatusWriter } from "./status-writer.ts";
import { unstage } from "./transaction.ts";

/** Its client has given up by then, and a rollback must not come as a surprise. */
const beginMs = 60_000;
/** For this long after its beginning, a new leader resumes a request. */
const resumeMs = 10 * 60_000;
/** Outlasts the failover of a volume. */
const retryMs = 90_000;
const retryPauseMs = 1_000;
const keptMs = 3_600_000;

/** Checks a request's `spec`, because `revoada apply` stores one without its schema. */
const orderSchema: Schema<unknown, HistoryOrder> = (v) => {
  const user = v.optional(v.unknown());
  return v.variant("action", [
    v.strictObject({
      action: v.literal("take"),
      reason: v.picklist(["update", "interim", "manual"]),
      note: v.optional(v.pipe(v.string(), v.minLength(1), v.maxLength(4096))),
      user,
    }),
    v.strictObject({ action: v.literal("rollback"), to: v.number(), dryRun: v.nullish(v.boolean(), false), user }),
  ]);
};

function ageMsOf({ host }: Job, { metadata }: HistoryRequest): number {
  return Math.abs(host.clock.wallMs() - (timeOf(metadata.creationTimestamp) ?? 0));
}

function expired(cause: string): FabricError {
  return new FabricError("HISTORY_EXPIRED", `${cause}, so nothing was changed; repeat the command`);
}

async function requireSource(job: Job): Promise<Source> {
  const source = (await readSource(job)) ?? refuse(`the namespace ${job.namespace} has no Compose project`);
  return "absence" in source ? refuse(source.absence) : source;
}

/** The point that undoes the rollback of this request, if that has been committed. */
async function undoPointOf(job: Job, { request }: Journal): Promise<number | undefined> {
  const source = await readSource(job);
  if (source === undefined || "absence" in source || source.rollbackId !== request) return undefined;
  return source.history.lastRollback?.undo;
}

/** A request that has begun. */
interface Begun {
  readonly request: HistoryRequest;
  readonly journal: Journal;
  readonly status: StatusWriter;
  readonly lease: RequestLease;
}

async function attempt(whole: Job, { request, journal, status, lease }: Begun) {
  const job = { ...whole, host: { ...whole.host, signal: lease.signal } };
  const order = await validate(orderSchema, request.spec, "spec");
  await lease.confirm();
  if (Math.abs(job.host.clock.wallMs() - journal.beganMs) > resumeMs) throw expired("it was interrupted for too long");
  const source = await requireSource(job);
  if (order.action === "take") return takePoint(job, source, { reason: order.reason, note: order.note });
  const report = (progress: Partial<HistoryRequestStatus>): void => status.report(progress);
  const { user } = request.spec;
  const { to, dryRun: isDryRun = false } = order;
  return rollBack(job, source, { id: journal.request, to, isDryRun, user, report, fence: lease.fence });
}

/** Rejects only if the outcome is not known, as without a quorum. */
async function outcomeOf(job: Job, begun: Begun): Promise<HistoryRequestStatus> {
  const { request, journal, status, lease } = begun;
  const { clock, logger, signal } = job.host;
  let deadlineMs: number | undefined;
  let failure: unknown;
  for (;;) {
    // An attempt has given up its hold by now, so it can no longer commit.
    const undo = await undoPointOf(job, journal);
    if (undo !== undefined) return { phase: "Succeeded", point: undo };
    if (failure !== undefined) {
      deadlineMs ??= clock.monotonicMs() + retryMs;
      const mayPass = isFabricError(failure) && (failure.retryable || failure.code === "RAFT_OUTCOME_UNKNOWN");
      const code = isFabricError(failure) ? failure.code : undefined;
      // An `up` waits for its point, and must not hang on a primary that is away.
      const isRetried = mayPass && request.spec.action === "rollback";
      if (!isRetried || clock.monotonicMs() > deadlineMs) return { phase: "Failed", code, message: messageOf(failure) };
      status.report({ message: `trying again: ${messageOf(failure)}` });
      await sleep(retryPauseMs, { clock, signal: lease.signal });
    }
    try {
      return { phase: "Succeeded", point: await attempt(job, begun) };
    } catch (error) {
      signal.throwIfAborted();
      if (isDefect(error)) logger.error("a request to a history has failed", { namespace: job.namespace, error });
      failure = lease.signal.aborted ? lease.signal.reason : error;
    }
  }
}

async function cleanUp(job: Job, operationId?: string): Promise<void> {
  const journal = await job.store.journal();
  if (journal === undefined || (await undoPointOf(job, journal)) !== undefined) return;
  await unstage(job, journal.staged, operationId);
}

/** A lease that the leader holds is free again before the request shows its end. */
async function settle(job: Job, begun: Omit<Begun, "lease">): Promise<HistoryRequestStatus> {
  await using lease = new RequestLease(job, begun.request);
  const outcome = await outcomeOf(job, { ...begun, lease });
  await cleanUp(job, operationIdOf(begun.request));
  return outcome;
}

async function carryOut(job: Job, request: HistoryRequest, journal: Journal, revisionAt: RevisionAt): Promise<void> {
  const { host, namespace, store } = job;
  const status = new StatusWriter(host, request);
  status.report({});
  const outcome = await settle(job, { request, journal, status });
  // A client reads the history once its request has ended.
  await syncPoints(job, revisionAt, false);
  await status.finish(outcome);
  await store.setJournal(undefined);
  const { spec } = request;
  if (outcome.phase === "Succeeded" && spec.action === "rollback" && spec.dryRun !== true)
    host.logger.info("rolled a project back", { namespace, to: spec.to, undo: outcome.point, user: spec.user?.name });
}

/** The oldest first. */
async function listRequests({ host, namespace }: Job): Promise<readonly HistoryRequest[]> {
  const stored = await listStored(host, [{ group: historyGroup, kind: "HistoryRequest", namespace }]);
  return validObjects(stored.toSorted((one, other) => one.createRevision - other.createRevision));
}

async function begin(job: Job, request: HistoryRequest): Promise<void> {
  const { host, store } = job;
  const { uid = "" } = request.metadata;
  const isDue = uid !== "" && request.status === undefined && ageMsOf(job, request) <= beginMs;
  const refusal = isDue
    ? await takeLeaseFor(job, request)
    : expired(`the cluster has not begun it within ${beginMs / 1000} s`);
  if (refusal === undefined) await store.setJournal({ request: uid, beganMs: host.clock.wallMs(), staged: [] });
  else await new StatusWriter(host, request).finish({ phase: "Failed", code: refusal.code, message: refusal.message });
}

/** Does the next thing that is due in a namespace. Resolves with the delay until another is, if any. */
export async function reconcile(job: Job, revisionAt: RevisionAt): Promise<number | undefined> {
  const { host, store } = job;
  const requests = await listRequests(job);
  const open = requests.filter((one) => !hasEnded(one));
  const journal = await store.journal();
  if (journal !== undefined) {
    const request = open.find(({ metadata }) => metadata.uid === journal.request);
    if (request !== undefined) await carryOut(job, request, journal, revisionAt);
    else await cleanUp(job).then(() => store.setJournal(undefined));
    return 0;
  }
  await syncPoints(job, revisionAt, true);
  const [next] = open;
  if (next !== undefined) {
    await begin(job, next);
    return 0;
  }
  const due = requests.filter((one) => ageMsOf(job, one) >= keptMs);
  for (const request of due)
    await host.objects.write({ writes: [{ type: "delete", ref: refOf(request) }] }, { signal: host.signal });
  const delaysMs = requests.filter((one) => !due.includes(one)).map((one) => keptMs - ageMsOf(job, one));
  return delaysMs.length === 0 ? undefined : Math.min(...delaysMs);
}
