/** What has become of an app since a restore. */
import type { App } from "@revoada/fabric";
import {
  controllerOf,
  failedDependencyMark,
  splitRemedy,
  type State,
  stateIfLost,
  stateOfPod,
  unsoundMark,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";

/** A container without a probe is ready even if it is about to exit, and a status from a snapshot lasts until its node has corrected it. */
const settleMs = 3_000;
/** Outlasts the wait of singletons for the sessions from before the restore. */
const blockedMs = 30_000;
/** Many programs exit until their database is up. This outlasts their next restarts. */
const crashingMs = 90_000;
const unknownMs = 60_000;

/** An app after a restore. */
export interface AppResult {
  readonly name: string;
  /**
   * - `answering`: its pods are ready, and it has answered at its URLs.
   * - `ready`: its pods are ready, and it was not asked.
   * - `waiting`: it lacks a node, an address or a person's help.
   * - `failing`: it answers, but a part does not work.
   * - `down`: it has started and does not answer, or it waits for a Job that has failed.
   */
  readonly result: "answering" | "ready" | "stopped" | "starting" | "waiting" | "failing" | "down" | "unknown";
  /** The first broken link, what it waits for, or what was not checked. */
  readonly why?: string | undefined;
  readonly urls: readonly string[];
}

export interface Verdict extends Pick<AppResult, "result" | "why"> {
  /** How long the result must last before further waiting is pointless. */
  readonly patienceMs: number;
}

const starting = (why: string): Verdict => ({ result: "starting", why, patienceMs: Infinity });

function hasAnswered({ state, urls }: App): boolean {
  return state === "up" || (state === "failing" && urls.some(({ status }) => status !== undefined));
}

/** Jobs come and go, and a pod on a lost node may never end. */
function matters(pod: Pod): boolean {
  return controllerOf(pod)?.kind !== "Job" && !(pod.metadata.deletionTimestamp !== undefined && stateIfLost(pod));
}

function needsPerson({ text }: State): boolean {
  return text.includes(unsoundMark) || splitRemedy(text).remedy !== undefined;
}

/** A node says why it does not start a container, and says nothing while it pulls the image. */
function isBlocked({ phase, text }: State): boolean {
  return phase === "blocked" || (phase === "starting" && text !== "starting" && text !== "stopping");
}

/** For an app with pods that are not ready. */
function verdictOnPods(app: App, unready: readonly State[]): Verdict {
  const told = ({ pod, text }: State): string => `${pod?.metadata.name}: ${text}`;
  const held = unready.find(needsPerson);
  if (held !== undefined) return { result: "waiting", why: told(held), patienceMs: settleMs };
  // Nothing runs a failed Job again.
  const stuck = unready.find(({ phase, text }) => phase === "queued" && text.endsWith(failedDependencyMark));
  if (stuck !== undefined)
    return { result: hasAnswered(app) ? "failing" : "down", why: told(stuck), patienceMs: settleMs };
  const blocked = unready.find(isBlocked);
  if (blocked !== undefined) return { result: "waiting", why: told(blocked), patienceMs: blockedMs };
  const coming = unready.find(({ phase }) => phase === "starting");
  if (coming !== undefined) return starting(told(coming));
  const unhealthy = unready.find(({ phase }) => phase === "started");
  const broken = unhealthy ?? unready.find(({ phase }) => phase === "crashed");
  if (broken === undefined) return starting(unready.map(told).join("; "));
  return {
    result: hasAnswered(app) ? "failing" : "down",
    why: app.fault?.message ?? told(broken),
    patienceMs: unhealthy === undefined ? crashingMs : Infinity,
  };
}

function verdictOnFault({ fault }: App): Verdict {
  const why = fault?.message;
  // In another subnet, the pool may be set after the restore.
  if (fault?.link === "address") return { result: "waiting", why, patienceMs: blockedMs };
  // A program may take minutes to listen, while a proxy takes seconds to follow.
  const isOfRoute = fault?.link === "proxy" || fault?.link === "certificate";
  return { result: "down", why, patienceMs: isOfRoute ? crashingMs : Infinity };
}

/**
 * `pods` were read after the restore and before the app was asked, and are by `namespace/name`. An answer counts only if they were ready, because a
 * program from before the restore may still run.
 */
export function verdictOn(app: App, pods: ReadonlyMap<string, Pod>, unknown: string | undefined): Verdict {
  const { state, fault, programs, unchecked } = app;
  if (unknown !== undefined) return { result: "unknown", why: unknown, patienceMs: unknownMs };
  if (state === "stopped") return { result: "stopped", patienceMs: settleMs };
  const own = programs.flatMap((program) => program.pods).map((name) => pods.get(name));
  if (own.includes(undefined)) return starting("its pods are being replaced");
  const unready = own
    .filter((pod) => pod !== undefined)
    .filter(matters)
    .map(stateOfPod)
    .filter(({ phase }) => phase !== "ready");
  if (unready.length > 0) return verdictOnPods(app, unready);
  const lacksPods = own.length === 0 && programs.length > 0;
  if (lacksPods && (hasAnswered(app) || state === "down" || state === "starting"))
    return { result: "waiting", why: fault?.message ?? "it has no pod", patienceMs: blockedMs };
  if (state === "down") return verdictOnFault(app);
  if (state === "starting") return starting(fault?.message ?? "it has not answered yet");
  if (state === "unknown") return { result: "unknown", why: unchecked.join("; ") || undefined, patienceMs: unknownMs };
  if (hasAnswered(app)) return { result: "answering", why: fault?.message, patienceMs: settleMs };
  const why = app.urls.length === 0 ? "it has no URL" : unchecked.join("; ") || undefined;
  return { result: "ready", why, patienceMs: settleMs };
}
