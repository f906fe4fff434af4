/** Waits for the apps that a restore has touched. */
import { type App, type AppsQuestion, type AppsReport, type Clock, FabricError, isFabricError } from "@revoada/fabric";
import { messageOf, sleepOrThrow } from "@revoada/utils";
import type { Pod } from "@revoada/workload/objects";
import { type AppResult, type Verdict, verdictOn } from "./app-result.ts";

const pollMs = 1_000;
const maxAskMs = 25_000;
/** How long the daemon may fail to answer, as during an election. */
const maxFailingMs = 30_000;

/** The cluster, as a client sees it. */
export interface AppSource {
  report(question: AppsQuestion): Promise<AppsReport>;
  /** A read that has all earlier writes. */
  pods(): Promise<readonly Pod[]>;
}

export interface Wait {
  readonly isAffected: (app: App) => boolean;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onProgress: (result: AppResult) => void;
}

/** The apps after a restore. */
export interface RestoredApps {
  readonly apps: readonly AppResult[];
  /** Why the apps were not checked, or not to the end. */
  readonly appsUnchecked?: string | undefined;
}

interface Tracked extends AppResult {
  readonly patienceMs: number;
  readonly sinceMs: number;
  readonly isSettled: boolean;
}

function tracked(app: App, verdict: Verdict, before: Tracked | undefined, nowMs: number): Tracked {
  const isSame = before?.result === verdict.result && before.patienceMs === verdict.patienceMs;
  const sinceMs = isSame ? before.sinceMs : nowMs;
  const isSettled = nowMs - sinceMs >= verdict.patienceMs;
  return { name: app.name, ...verdict, urls: app.urls.map(({ url }) => url), sinceMs, isSettled };
}

function resultOf({ name, result, why, urls }: Tracked): AppResult {
  return { name, result, why, urls };
}

/** An app that has answered is not asked again while others are waited for. */
async function look(
  source: AppSource,
  before: ReadonlyMap<string, Tracked>,
  { isAffected, clock }: Wait,
  leftMs: number,
): Promise<ReadonlyMap<string, Tracked>> {
  const pods = await source.pods();
  const byName = new Map(pods.map((pod) => [`${pod.metadata.namespace ?? "default"}/${pod.metadata.name}`, pod]));
  const listed = await source.report({});
  const hasAnswered = ({ id }: App): boolean =>
    before.get(id)?.result === "answering" && before.get(id)?.isSettled === true;
  const ask = listed.apps
    .filter((app) => isAffected(app) && app.urls.length > 0 && !hasAnswered(app))
    .map(({ id }) => id);
  const waitMs = Math.round(Math.min(maxAskMs, Math.max(pollMs, leftMs)));
  const { apps, unknown } = ask.length === 0 ? listed : await source.report({ ask, waitMs });
  // Such a report may lack apps, and has none of their claims.
  if (unknown !== undefined && !apps.some(isAffected))
    throw new FabricError("RAFT_LAGGING", unknown, { retryable: true });
  const down = new Map(listed.apps.filter(({ state }) => state === "down").map((app) => [app.id, app]));
  const after = new Map<string, Tracked>();
  for (const asked of apps.filter(isAffected)) {
    // The requests to an app that hangs can outlast the question.
    const app = asked.state === "unknown" ? (down.get(asked.id) ?? asked) : asked;
    const earlier = before.get(app.id);
    const verdict = verdictOn(app, byName, unknown);
    // The end of the wait may cut the last question short, and must not hide what is known.
    const isCutShort = verdict.result === "unknown" && waitMs < maxAskMs && earlier !== undefined;
    after.set(app.id, isCutShort ? earlier : tracked(app, verdict, earlier, clock.monotonicMs()));
  }
  return after;
}

/** Never rejects, because the restore has succeeded. Ends early once no app can be expected to get further. */
export async function awaitApps(source: AppSource, wait: Wait): Promise<RestoredApps> {
  const { clock, signal, timeoutMs, onProgress } = wait;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  let answeredMs = clock.monotonicMs();
  let known: ReadonlyMap<string, Tracked> = new Map();
  const ended = (appsUnchecked?: string): RestoredApps => ({ apps: [...known.values()].map(resultOf), appsUnchecked });
  // The first report may be of the state before the restore, and lack its apps.
  for (let round = 0; ; round += 1) {
    try {
      if (round > 0) await sleepOrThrow(pollMs, { clock, signal });
      known = await look(source, known, wait, deadlineMs - clock.monotonicMs());
      answeredMs = clock.monotonicMs();
    } catch (error) {
      if (signal.aborted) return ended("the wait was interrupted");
      if (isFabricError(error, "CONTROL_UNKNOWN_METHOD")) return ended("this node runs without the service apps");
      const mayPass = isFabricError(error) && error.retryable;
      if (mayPass && clock.monotonicMs() < Math.min(deadlineMs, answeredMs + maxFailingMs)) continue;
      return ended(messageOf(error));
    }
    for (const app of known.values()) onProgress(resultOf(app));
    const isSettled = round > 0 && known.values().every((app) => app.isSettled);
    if (isSettled || clock.monotonicMs() >= deadlineMs) return ended();
  }
}
