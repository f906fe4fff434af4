/** Joins the frequent report of the apps' states with the rare one of their details. */
import type { App, AppChange, AppsReport } from "@revoada/fabric";

interface Freshness {
  /** True if the last read of the states has failed, or the first is under way. */
  readonly isOld: boolean;
  /** When each app's state was last seen to be known, by its id. */
  readonly knownMs: ReadonlyMap<string, number>;
}

/** The details are older than the state, and the cluster can store no change while it knows nothing. */
function untilNow(history: readonly AppChange[], app: App, knownMs: number | undefined): readonly AppChange[] {
  const last = history.at(-1);
  if (last?.state === app.state) return history;
  // Without any time, nothing shows how long the last stored state has lasted.
  const atMs = app.sinceMs ?? knownMs ?? last?.atMs;
  if (atMs === undefined) return history;
  return [...history, { atMs: Math.max(atMs, last?.atMs ?? 0), state: app.state, why: app.fault?.message }];
}

/** The apps with their details. What is old is `unknown`. */
export function joinReports(
  states: AppsReport | undefined,
  details: AppsReport | undefined,
  { isOld, knownMs }: Freshness,
): AppsReport {
  const unread = "they could not be read";
  if (states === undefined) return { apps: [], unknown: isOld ? unread : "this node does not run the service apps" };
  const unknown = isOld ? unread : states.unknown;
  const detailed = new Map(details?.apps.map((app) => [app.id, app]));
  const apps = states.apps.map((read): App => {
    const app: App = isOld
      ? { ...read, state: "unknown", sinceMs: undefined, fault: undefined, planned: undefined }
      : read;
    const { state, history, backup, survival } = detailed.get(app.id) ?? {};
    return {
      ...app,
      history: history && untilNow(history, app, knownMs.get(app.id)),
      backup,
      // The prediction was made for an app in that state.
      survival: state === app.state ? survival : undefined,
    };
  });
  return { apps, unknown };
}
