/** Brings back the files, images, services and settings of a point. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { ignore } from "@revoada/fabric/unstable/failures";
import {
  type AppPoint,
  chooseRollback,
  describePoint,
  describeRepeat,
  describeSetAside,
  markedPoint,
  type PastRollback,
  type RollbackChoice,
  type RollbackWish,
  undoFlags,
} from "@revoada/workload/unstable/history";
import { note, warn, warningOnce } from "../caller.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../project-api.ts";
import type { DeployOutcome } from "../reach/outcome.ts";
import { refusal } from "../refusal.ts";
import type { Change } from "../up/changes.ts";
import { defaultTimeoutMs } from "../up/rollout.ts";
import { awaitApp } from "./await-app.ts";
import { hasServices, type ProjectHistory, requireHistory } from "./project-history.ts";
import { ask, follow, type RollbackRequest, runningRollback, submit } from "./requests.ts";
import { hasUnsavedChange } from "./unsaved-change.ts";

const dryRunMs = 120_000;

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
  /** False if an earlier command has begun or done it, so that {@link run} only waits. */
  readonly isNew: boolean;
  /** Of a rollback that was done: what differs from its point now and stays so, as after an edit with kubectl. Such as `service web`. */
  readonly changedSince?: readonly string[] | undefined;
  /** Sentences for people: the point, and the writes that are set aside. */
  readonly summary: readonly string[];
  readonly changes: readonly Change[];
  /** Resolves once the app answers. The cluster finishes the rollback also if this ends early. */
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

async function attach(api: ProjectApi, request: RollbackRequest, options: RollbackOptions): Promise<DeployOutcome> {
  const { timeoutMs = defaultTimeoutMs } = options;
  const { to } = request.spec;
  const { point: undo = 0, warnings = [] } = await follow(api, request, timeoutMs).catch((error: unknown) => {
    if (!isFabricError(error, "COMPOSE_TIMEOUT")) throw error;
    const message = `${error.message}. It goes on. To wait longer, run: revoada compose rollback --to ${to}`;
    throw new FabricError(error.code, message, { retryable: true, cause: error });
  });
  for (const warning of warnings) warn(api.caller, warning);
  return finish(api, { to, undo }, options);
}

/** An age leads to a later point with each minute, so it is also taken from the time of the request. */
function isRepeatOf(running: RollbackRequest, history: ProjectHistory, wish: RollbackWish): boolean {
  const { point, done } = choose(history, wish);
  if ((point?.number ?? done?.to) === running.spec.to) return true;
  const askedMs = Date.parse(running.metadata.creationTimestamp ?? "");
  return wish.to !== undefined && chooseRollback(history, wish, askedMs).point?.number === running.spec.to;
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
  const status = await ask(api, { action: "rollback", to, dryRun: true }, dryRunMs).catch(
    ignore("a rollback that could not be made now is still done"),
  );
  return status?.changes
    ?.filter(({ action }) => /^(create|recreate|remove|add|set back|set to)/.test(action))
    .map(({ subject }) => subject);
}

/** Changes nothing. Rejects with `COMPOSE_NO_HISTORY`, `HISTORY_NO_POINT` or `COMPOSE_REFUSED`, or with the cluster's refusal. */
export async function planRollback(target: ProjectTarget, options: RollbackOptions = {}): Promise<RollbackPlan> {
  const api = apiOf({ ...target, caller: warningOnce(target.caller) });
  // The request first, because it ends after its commit.
  await requireHistory(api);
  const running = await runningRollback(api);
  const history = await requireHistory(api);
  const wish = { ...options, hasChanged: await hasUnsavedChange(api, history) };
  if (running !== undefined) {
    const { to } = running.spec;
    if (!isRepeatOf(running, history, wish))
      throw refusal(`a rollback to point ${to} is under way. To wait for it, run: revoada compose rollback --to ${to}`);
    const summary = [`The rollback to point ${to} is already under way`];
    return { to, isNew: false, summary, changes: [], run: () => attach(api, running, options) };
  }
  const { point, done } = choose(history, wish);
  if (done !== undefined) {
    const found = await changesSince(api, history, done);
    const changedSince = found ?? [];
    const summary = [describeRepeat(done, Date.now())];
    if (found === undefined) summary.push("Whether other tools have changed the project since could not be checked");
    if (changedSince.length > 0)
      summary.push(`These have been changed since, and stay so without --again: ${changedSince.join(", ")}`);
    return { to: done.to, isNew: false, changedSince, summary, changes: [], run: () => finish(api, done, options) };
  }
  if (point.obstacle !== undefined) throw refusal(`point ${point.number} cannot be brought back: ${point.obstacle}`);
  const spec = { action: "rollback", to: point.number } as const;
  const { changes = [], warnings = [] } = await ask(api, { ...spec, dryRun: true }, dryRunMs);
  for (const warning of warnings) warn(api.caller, warning);
  return {
    to: point.number,
    isNew: true,
    summary: summaryOf(history, point, options),
    changes,
    async run() {
      // A person may have taken long to answer.
      const isStale = (await requireHistory(api)).lastRollback?.undo !== history.lastRollback?.undo;
      if (isStale || (await runningRollback(api)) !== undefined)
        throw refusal("another rollback has begun meanwhile. Repeat this command");
      return attach(api, { ...(await submit(api, spec)), spec }, options);
    },
  };
}
