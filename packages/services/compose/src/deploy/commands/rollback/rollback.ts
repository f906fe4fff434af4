/** Brings back the files, images, services and settings of a point. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import {
  type AppPoint,
  chooseRollback,
  describeOperation,
  describePoint,
  describeRepeat,
  describeSetAside,
  type HistoryRequest,
  markedPoint,
  type PastRollback,
  type RollbackChoice,
  type RollbackWish,
  runningOperation,
  undoFlags,
} from "@revoada/workload/internal/objects";
import { note, warn, warningOnce } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../../api/project-api.ts";
import { apiLeases } from "../../cluster/lease/api-leases.ts";
import { type LeasedTarget, withLease } from "../../cluster/lease/with-lease.ts";
import { defaultTimeoutMs } from "../../cluster/rollout.ts";
import type { Change } from "../../deployment/changes.ts";
import { hasServices, type ProjectHistory, requireHistory } from "../../history/project-history.ts";
import { awaitRequest, hasOpenRollback, requestOf, sendRequest } from "../../history/requests.ts";
import { hasUnsavedChange } from "../../history/unsaved-change.ts";
import type { DeployOutcome } from "../../network/outcome.ts";
import { awaitApp } from "./await-app.ts";

const what = "compose rollback";
const dryRunMs = 120_000;
const giveUpMs = 5_000;

/** The flags of `revoada compose rollback`. */
export interface RollbackOptions {
  /** The number of a point, an age such as `2h`, or a time. Default: the history's `defaultPoint`. */
  readonly to?: string | undefined;
  /** Goes back to before the last rollback. */
  readonly undo?: boolean | undefined;
  /** Goes to the point also if the last rollback went there. */
  readonly again?: boolean | undefined;
  /** How long the rollback may take, then the services to start, and then to answer. Default: 10 minutes. */
  readonly timeoutMs?: number | undefined;
  /** Does not visit the hosts, for a machine that reaches only the API. */
  readonly skipsHostCheck?: boolean | undefined;
}

/** A rollback that the cluster has checked. */
export interface RollbackPlan {
  /** The number of the point. */
  readonly to: number;
  /** False if an earlier command has done it, so that {@link run} only waits. */
  readonly isNew: boolean;
  /** Of a rollback that was done: what differs from its point now and stays so, as after an edit with kubectl. Such as `service web`. */
  readonly changedSince?: readonly string[] | undefined;
  /** Sentences for people: the point, the writes that are set aside, and the operation that it ends. */
  readonly summary: readonly string[];
  readonly changes: readonly Change[];
  /** Resolves once the app answers. A new rollback takes the project over, and is given up if this ends before its commit. */
  run(): Promise<DeployOutcome>;
}

function choose(history: ProjectHistory, wish: RollbackWish): RollbackChoice<AppPoint> {
  const { to, undo = false } = wish;
  const isBeforeDown = !undo && history.defaultPoint !== markedPoint(history)?.number;
  return chooseRollback(
    history,
    { ...wish, to: to ?? (isBeforeDown ? `${history.defaultPoint}` : undefined) },
    Date.now(),
  );
}

async function finish(
  api: ProjectApi,
  done: PastRollback | Omit<PastRollback, "atMs">,
  options: RollbackOptions,
): Promise<DeployOutcome> {
  const { timeoutMs, skipsHostCheck: skipsVisit = false } = options;
  const history = await requireHistory(api);
  const point = history.points.find(({ number }) => number === done.to);
  const isUndo = point?.reason === "rollback";
  const wasDown = point !== undefined && !hasServices(point);
  note(
    api.caller,
    `rolled back to point ${done.to}. To undo that, run: revoada compose rollback ${undoFlags(history, done)}`,
  );
  if (!isUndo)
    note(
      api.caller,
      "your local files and the images' tags are still the newer ones, so the next up can update the app again",
    );
  return awaitApp(api, { timeoutMs, skipsVisit, startsStopped: !isUndo, wasDown }).catch((error: unknown) => {
    if (api.caller.signal.aborted || !isFabricError(error)) throw error;
    const message = `the project is back at point ${done.to}, but ${error.message}`;
    throw new FabricError(error.code, message, { retryable: error.retryable, cause: error });
  });
}

/** Ends a rollback whose command gives up, and says what has become of it. No commit can follow the release of the lease. */
async function giveUp(leased: LeasedTarget, request: HistoryRequest): Promise<string> {
  const isReleased = await leased.client.release();
  const api = apiOf(leased).withSignal(AbortSignal.timeout(giveUpMs));
  const outcome = await awaitRequest(api, request, giveUpMs).then(
    ({ point }) => `The rollback was done before that, and point ${point} undoes it`,
    (error: unknown) => (isFabricError(error, "HISTORY_EXPIRED", "HISTORY_REFUSED") ? "Nothing was rolled back" : ""),
  );
  if (outcome !== "") return outcome;
  // A leader of 0.6.0 does not know of the lease, but then does not begin.
  await api.withSignal(AbortSignal.timeout(giveUpMs)).delete(request).catch(ignore("the cluster deletes it later"));
  const end = isReleased ? "The rollback is given up" : "The rollback ends within seconds";
  return `${end}. To see whether it was done, run: revoada compose history`;
}

/** Resolves with the point that undoes it. */
async function carryOut(leased: LeasedTarget, to: number, timeoutMs = defaultTimeoutMs): Promise<number> {
  const api = apiOf(leased);
  const request = requestOf(api, { action: "rollback", to });
  try {
    await api.create(request);
    const { point = 0, warnings = [] } = await awaitRequest(api, request, timeoutMs);
    for (const warning of warnings) warn(api.caller, warning);
    return point;
  } catch (error) {
    if (api.caller.signal.aborted) note(api.caller, await giveUp(leased, request));
    if (api.caller.signal.aborted || !isFabricError(error, "COMPOSE_TIMEOUT")) throw error;
    const message = `${error.message}. ${await giveUp(leased, request)}`;
    throw new FabricError(error.code, message, { retryable: true, cause: error });
  }
}

/** A person may have taken long to answer, and the operation that was displaced may have ended first. */
async function run(
  leased: LeasedTarget,
  { lastRollback: known }: ProjectHistory,
  point: AppPoint,
  options: RollbackOptions,
): Promise<DeployOutcome> {
  const api = apiOf(leased);
  // A request ends after the history shows its commit. That of a displaced rollback ends at once.
  await api.waitFor("the end of an earlier rollback", dryRunMs, async () => !(await hasOpenRollback(api)));
  const { points, lastRollback } = await requireHistory(api);
  if (lastRollback !== undefined && lastRollback.undo !== known?.undo) {
    if (lastRollback.to === point.number && !lastRollback.isFilesOnly) return finish(api, lastRollback, options);
    throw refusal("another rollback was done meanwhile. Repeat this command");
  }
  if (!points.some(({ number, atMs }) => number === point.number && atMs === point.atMs))
    throw refusal(`point ${point.number} has left the history meanwhile, as after a restore. Repeat this command`);
  return finish(api, { to: point.number, undo: await carryOut(leased, point.number, options.timeoutMs) }, options);
}

function summaryOf(history: ProjectHistory, point: AppPoint, { to, undo }: RollbackOptions): readonly string[] {
  const later = history.points.findLast(({ reason, number }) => reason === "interim" && number > point.number);
  const last = history.lastRollback;
  return [
    ...(last?.isFilesOnly ? [`The last rollback, to point ${last.to}, has brought back only the files`] : []),
    `Going back to ${describePoint(point)}${point.note === undefined ? "" : `: ${point.note}`}`,
    ...(history.claim === undefined ? [] : [describeSetAside(history, point, Date.now())]),
    ...(later === undefined || to !== undefined || undo
      ? []
      : [`To keep more, name a later one with --to, such as ${describePoint(later)}`]),
  ];
}

/** Other tools take no point, so only a dry run shows their edits. Undefined if none can be made. */
async function changesSince(
  api: ProjectApi,
  history: ProjectHistory,
  { to }: PastRollback,
): Promise<readonly string[] | undefined> {
  if (!history.points.some(({ number, obstacle }) => number === to && obstacle === undefined)) return undefined;
  const status = await sendRequest(api, { action: "rollback", to, dryRun: true }, dryRunMs).catch(
    ignore("a rollback that could not be made now is still done"),
  );
  return status?.changes
    ?.filter(({ action }) => /^(create|recreate|remove|add|set back|set to)/.test(action))
    .map(({ subject }) => subject);
}

/** Changes nothing. Rejects with `COMPOSE_NO_HISTORY`, `HISTORY_NO_POINT` or `COMPOSE_REFUSED`, or with the cluster's refusal. */
export async function planRollback(given: ProjectTarget, options: RollbackOptions = {}): Promise<RollbackPlan> {
  const target = { ...given, caller: warningOnce(given.caller) };
  const api = apiOf(target);
  // The request first, because it ends after its commit.
  await requireHistory(api);
  const isBehindRollback = await hasOpenRollback(api);
  const history = await requireHistory(api);
  const { point, done } = choose(history, { ...options, hasChanged: await hasUnsavedChange(api, history) });
  if (done !== undefined) {
    const found = isBehindRollback ? undefined : await changesSince(api, history, done);
    const changedSince = found ?? [];
    const summary = [describeRepeat(done, Date.now())];
    if (found === undefined) summary.push("Whether other tools have changed the project since could not be checked");
    if (changedSince.length > 0)
      summary.push(`These have been changed since, and stay so without --again: ${changedSince.join(", ")}`);
    const wait = (): Promise<DeployOutcome> =>
      withLease(target, what, (leased) => finish(apiOf(leased), done, options));
    return { to: done.to, isNew: false, changedSince, summary, changes: [], run: wait };
  }
  if (point.obstacle !== undefined) throw refusal(`point ${point.number} cannot be brought back: ${point.obstacle}`);
  const dryRun = { action: "rollback", to: point.number, dryRun: true } as const;
  const { changes = [], warnings = [] } = isBehindRollback ? {} : await sendRequest(api, dryRun, dryRunMs);
  for (const warning of warnings) warn(api.caller, warning);
  const running = await runningOperation(apiLeases(api.client, api.namespace), api.caller.signal);
  return {
    to: point.number,
    isNew: true,
    summary: [
      ...summaryOf(history, point, options),
      ...(running === undefined ? [] : [`This ends ${describeOperation(running)}`]),
      ...(isBehindRollback ? ["What changes cannot be listed before that has ended"] : []),
    ],
    changes,
    run: () => withLease({ ...target, takesOver: true }, what, (leased) => run(leased, history, point, options)),
  };
}
