/** What the loss of a node has done to the apps. */
import type { App, IncidentProgram } from "@revoada/fabric";
import { faultHeadline, faultLines, namesInLine, recoveryHeadline, recoveryLines } from "./app-text.ts";
import { type AppStatus, recoveryOf } from "./apps.ts";
import { formatNames } from "./text.ts";

/** Faults that begin this close to a loss can be its doing. */
const related = { beforeMs: 30_000, afterMs: 3 * 60_000 };
/** By then, an app whose pod has moved has been asked again. */
const confirmedMs = 15_000;

/** The apps at one moment. */
export interface AppsView {
  /** Also those that are muted or stopped. */
  readonly apps: readonly App[];
  readonly statuses: readonly AppStatus[];
  readonly nowMs: number;
}

export interface LostNode {
  readonly node: string;
  readonly lostMs: number;
  readonly programs: readonly IncidentProgram[];
  /** True once its first message has said which apps recovered at once, and it is back or removed. */
  readonly isClosing: boolean;
}

export interface LossImpact {
  /** The apps that its message names. */
  readonly statuses: readonly AppStatus[];
  /** `recovered`: all work. `down`: the others are known to be down. `open`: some are not judged yet. */
  readonly verdict: "recovered" | "down" | "open";
  readonly hasFault: boolean;
  /** True if the state of an app is not known, or one has not answered since its pod moved. */
  readonly isUnknown: boolean;
  /** What stays down, or else what was reported down and has recovered. */
  readonly headline: string | undefined;
  readonly lines: readonly string[];
  /** The pods that belong to no app. */
  readonly strays: readonly IncidentProgram[];
}

/** True if the pod is ready, and its app has not answered since. */
export function awaitsApp({ state, check }: IncidentProgram): boolean {
  return state === "waiting" && check !== undefined;
}

/** True if the pod, or its replacement, belongs to the app. */
export function ownsPod({ programs }: App, { namespace, name, pod, replacement }: IncidentProgram): boolean {
  return programs.some(
    (program) =>
      program.pods.some((one) => one === `${namespace}/${pod}` || one === `${namespace}/${replacement}`) ||
      (program.namespace === namespace && program.name === name),
  );
}

function isAffected({ app, reported, fault }: AppStatus, loss: LostNode, hasPod: boolean): boolean {
  if (reported?.node === loss.node || fault?.cause === `node/${loss.node}`) return true;
  if (reported?.cause === `node/${loss.node}`) return true;
  if (reported !== undefined && reported.state !== "failing") return false;
  if (fault === undefined) return hasPod && !loss.isClosing && reported === undefined;
  const afterMs = fault.sinceMs - loss.lostMs;
  if (afterMs < -related.beforeMs || afterMs > related.afterMs) return false;
  // The node may also have held the address, or run the proxy.
  return hasPod || app.nodes.includes(loss.node) || fault.cause?.startsWith("node/") === false;
}

function namesOf(statuses: readonly AppStatus[]): string {
  return formatNames(
    statuses.map(({ app }) => app.name),
    namesInLine,
  );
}

export function impactOf(loss: LostNode, { apps, statuses: all, nowMs }: AppsView): LossImpact {
  const programs = loss.programs.filter(({ state }) => state !== "ended");
  const podsOf = ({ app }: AppStatus): readonly IncidentProgram[] => programs.filter((one) => ownsPod(app, one));
  const statuses = all.filter((status) => isAffected(status, loss, podsOf(status).length > 0));
  const strays = programs.filter((one) => !apps.some((app) => ownsPod(app, one)));
  const faults = statuses.flatMap(({ app, fault }) => (fault === undefined ? [] : { app, fault }));
  // Its last answer may be from before the loss.
  const isUnconfirmed = (status: AppStatus): boolean =>
    status.wellSinceMs !== undefined && status.reported === undefined && podsOf(status).some(awaitsApp);
  const well = statuses.filter((status) => status.wellSinceMs !== undefined && !isUnconfirmed(status));
  const unknown = statuses.filter(
    (status) => status.app.state === "unknown" || status.app.state === "starting" || isUnconfirmed(status),
  );
  const awaitsUnnamed = programs.some((one) => awaitsApp(one) && !statuses.some(({ app }) => ownsPod(app, one)));
  const recoveries = well.flatMap((status) => recoveryOf(status) ?? []);
  const lacksPod = (status: AppStatus): boolean => podsOf(status).some(({ state }) => state === "waiting");
  const short = well.filter((status) => status.reported === undefined && lacksPod(status));
  const recovered = well.filter((status) => status.reported === undefined && !lacksPod(status));
  const isFresh = (status: AppStatus): boolean =>
    status.app.state === "up" &&
    [status.wellSinceMs, ...podsOf(status).map(({ answeringMs }) => answeringMs)].some(
      (atMs = 0) => Math.abs(nowMs - atMs) < confirmedMs,
    );
  const isOpen =
    faults.length + well.length < statuses.length ||
    short.length > 0 ||
    awaitsUnnamed ||
    strays.some(({ state }) => state === "waiting");
  const lines = [...faultLines(faults), ...recoveryLines(recoveries)];
  if (unknown.length > 0) lines.push(`The state of ${namesOf(unknown)} is not known.`);
  if (recovered.length > 0)
    lines.push(`${recovered.length} ${recovered.length === 1 ? "app" : "apps"} recovered: ${namesOf(recovered)}`);
  if (short.length > 0) lines.push(`Running with fewer pods: ${namesOf(short)}`);
  const settled = faults.length > 0 ? "down" : "recovered";
  return {
    statuses,
    verdict: isOpen || (faults.length === 0 && well.some(isFresh)) ? "open" : settled,
    hasFault: faults.length > 0,
    isUnknown: unknown.length > 0 || awaitsUnnamed,
    headline: faultHeadline(faults) ?? recoveryHeadline(recoveries),
    lines,
    strays,
  };
}
