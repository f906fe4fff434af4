/** Follows one app over time: a fault counts once it has lasted, a new app has time to start, and a planned change excuses a short outage. */
import type { App, AppChange, AppFault, AppState, PresentReboot } from "@revoada/fabric";
import type { Trouble } from "../survey/part.ts";
import type { Surveyed } from "../survey/survey.ts";
import type { Changes } from "./changes.ts";
import { FailureLog } from "./failures.ts";
import { isFaulty, withChange } from "./history.ts";
import { type Evidence, judge, type Verdict } from "./judge.ts";
import type { Machines } from "./machines.ts";
import { StopLog } from "./stops.ts";

/** How long a state must last before it is shown. An answer counts at once, but a program that crashes is ready for a moment too. */
const lastingMs: Partial<Record<AppState, number>> = { down: 5_000, failing: 10_000, running: 5_000 };
/** A floating address has no holder while it moves, and visitors who know the last one are still served. */
const movingMs = 15_000;
const startMs = { slow: 10 * 60_000, wait: 60_000 };
/** From the last time that the app worked. A message then still arrives within three minutes. */
const plannedMs = 160_000;
/** An app that has worked for this long after a change has got through it. */
const changeMs = 15_000;
/** The loss of a machine this long before a fault can have caused it. */
const causeMs = 60_000;
const restartMs = 20_000;
const maxMessageLength = 320;

export interface Moment extends Omit<Evidence, "hasAnswered" | "dispensable"> {
  readonly nowMs: number;
  readonly machines: Pick<Machines, "away" | "restart">;
  readonly changes: Changes;
  readonly reboot?: PresentReboot | undefined;
}

export type Standing = Pick<App, "state" | "sinceMs" | "fault" | "planned" | "unchecked" | "nodes">;

/** True if the fault is a floating address's, and no request has failed. */
function mayBeMoving({ trouble, isTentative }: Verdict): boolean {
  return isTentative === undefined && trouble?.cause?.startsWith("address/") === true;
}

export class AppTracker {
  history: readonly AppChange[];
  standing: Standing = { state: "unknown", unchecked: [], nodes: [] };
  /** False while a verdict waits for its confirmation. */
  isSettled = false;
  /** When time alone will change the standing. */
  dueMs: number = Infinity;
  readonly #failures = new Map<string, FailureLog>();
  readonly #stopLog = new StopLog();
  /** The first of the latest verdicts that were all faulty, or all not. */
  #streak: { readonly isFaulty: boolean; readonly sinceMs: number } | undefined;
  /** The last time that it worked, or was on its way. */
  #workedMs = 0;
  /** When it was created or started. Undefined once it has worked. */
  #beganMs: number | undefined;
  #nodes: readonly string[] = [];
  #lastError: { readonly trouble: Trouble; untilMs?: number } | undefined;
  #dispensable: ReadonlySet<string> = new Set();

  constructor(history: readonly AppChange[], beganMs: number) {
    const last = history.findLast(({ state }) => state !== "unknown")?.state ?? "stopped";
    this.history = history;
    this.#beganMs = last === "stopped" || last === "starting" ? beganMs : undefined;
  }

  observe(app: Surveyed, moment: Moment): void {
    const { nowMs } = moment;
    this.dueMs = Infinity;
    const judged = this.#withFailures(app, nowMs);
    const hasAnswered = this.history.findLast(({ state }) => state === "up" || state === "running")?.state === "up";
    const verdict = judge(judged, { ...moment, hasAnswered, dispensable: this.#dispensable });
    const { unchecked } = verdict;
    const trouble = this.#steadied(verdict, nowMs);
    const own = app.parts.flatMap(({ nodes }) => nodes);
    const state = this.#isStarting(verdict, nowMs) ? "starting" : verdict.state;
    this.#stopLog.observe(app.parts, nowMs);
    if (state === "stopped") this.#stopLog.clear();
    if (!isFaulty(state)) this.#nodes = [];
    this.#nodes = [...new Set([...this.#nodes, ...own])].toSorted();
    this.isSettled = state !== "unknown" && this.#hasLasted(state, verdict, nowMs);
    this.standing = { ...this.standing, unchecked, nodes: this.#nodes };
    if (this.isSettled && state === "down" && this.#hasFailedLong(nowMs)) this.#beginOutage(verdict, nowMs);
    if (this.isSettled) this.#enter(state, trouble && this.#faultOf(trouble, moment), nowMs);
    if (this.isSettled && state !== "down")
      this.#dispensable = new Set(
        this.#hasFailedLong(nowMs) ? judged.parts.flatMap((part) => (part.trouble ? part.id : [])) : [],
      );
    this.standing = { ...this.standing, planned: this.#excuse(app, moment) };
  }

  #withFailures(app: Surveyed, nowMs: number): Surveyed {
    const wasFailing = this.standing.state === "unknown" && isFaulty(this.history.at(-1)?.state);
    const isFailing = wasFailing || this.standing.fault?.link === "job";
    for (const id of this.#failures.keys()) if (!app.parts.some((part) => part.id === id)) this.#failures.delete(id);
    const parts = app.parts.map((part) => {
      const log = this.#failures.getOrInsertComputed(part.id, () => new FailureLog());
      const judged = log.apply(part, isFailing, nowMs);
      this.#wakeAt(log.dueMs);
      return judged;
    });
    return { ...app, parts };
  }

  /** Between two crashes a program starts and does not listen yet. The crash remains the reason. */
  #steadied({ state, trouble }: Verdict, nowMs: number): Trouble | undefined {
    if (state !== "down" || trouble === undefined) this.#lastError = undefined;
    else if (trouble.type === "error" && trouble.cause === undefined) this.#lastError = { trouble };
    const last = this.#lastError;
    const isSymptom = trouble?.cause === undefined && (trouble?.link === "pod" || trouble?.link === "service");
    if (last === undefined || last.trouble === trouble || !isSymptom) return trouble;
    last.untilMs ??= nowMs + restartMs;
    if (nowMs >= last.untilMs) return trouble;
    this.#wakeAt(last.untilMs);
    return last.trouble;
  }

  #isStarting({ state, trouble }: Verdict, nowMs: number): boolean {
    if (state === "stopped") this.#beganMs = Infinity;
    if (state === "stopped" || state === "unknown" || this.#beganMs === undefined) return false;
    if (isFaulty(this.standing.state) && trouble !== undefined) return false;
    this.#beganMs = Math.min(this.#beganMs, nowMs);
    if (trouble?.type === "slow") this.#workedMs = nowMs;
    const limitMs = Math.min(this.#beganMs + startMs.slow, Math.max(this.#beganMs, this.#workedMs) + startMs.wait);
    if (trouble !== undefined && trouble.type !== "error" && nowMs < limitMs) {
      this.#wakeAt(limitMs);
      // A step that is still under way keeps `limitMs` ahead.
      if (trouble.type === "slow") this.#wakeAt(nowMs + startMs.wait / 4);
      return true;
    }
    this.#workedMs = Math.max(this.#beganMs, this.#workedMs);
    // One crash while it waits for its database does not end the start.
    if (trouble === undefined) this.#beganMs = undefined;
    return false;
  }

  #hasLasted(state: AppState, verdict: Verdict, nowMs: number): boolean {
    const { isTentative, answeredMs } = verdict;
    const faulty = isFaulty(state);
    const shown = this.standing.state;
    if (this.#streak?.isFaulty !== faulty) {
      this.#streak = { isFaulty: faulty, sinceMs: nowMs };
      if (faulty && !isFaulty(shown) && this.#beganMs === undefined)
        this.#workedMs = answeredMs ?? this.#storedFaultMs() ?? nowMs;
    }
    if (isTentative === true && faulty && shown !== state) return false;
    // An answer is no news for an app that was failing: what counts is that its program stays ready.
    const usualMs = lastingMs[state === "up" && shown === "failing" ? "running" : state] ?? 0;
    const waitMs = mayBeMoving(verdict) ? movingMs : usualMs;
    const dueMs = this.#streak.sinceMs + (faulty === isFaulty(shown) ? 0 : waitMs);
    if (nowMs < dueMs) this.#wakeAt(dueMs);
    return nowMs >= dueMs;
  }

  /** True if visitors have been served beside a fault for so long that an outage is a new event. */
  #hasFailedLong(nowMs: number): boolean {
    const last = this.history.at(-1);
    return last?.state === "failing" && nowMs - last.atMs >= plannedMs;
  }

  #beginOutage({ answeredMs }: Verdict, nowMs: number): void {
    this.#streak = { isFaulty: true, sinceMs: nowMs };
    this.#workedMs = answeredMs ?? nowMs;
  }

  /** When the fault began that the history ends with. */
  #storedFaultMs(): number | undefined {
    const isBefore = ({ state, atMs }: AppChange, index: number): boolean =>
      !isFaulty(state) || (state === "failing" && (this.history[index + 1]?.atMs ?? 0) - atMs >= plannedMs);
    return this.history[this.history.findLastIndex(isBefore) + 1]?.atMs;
  }

  #enter(state: AppState, fault: AppFault | undefined, nowMs: number): void {
    const staysInStreak = this.history.length > 0 && isFaulty(this.history.at(-1)?.state) === isFaulty(state);
    const { sinceMs = 0 } = this.#streak ?? {};
    this.history = withChange(this.history, {
      atMs: staysInStreak ? nowMs : sinceMs,
      state,
      why: isFaulty(state) ? fault?.message : undefined,
    });
    this.standing = { ...this.standing, state, fault, sinceMs: this.#storedFaultMs() ?? this.history.at(-1)?.atMs };
  }

  #faultOf({ link, message, cause, type, needsMachine }: Trouble, { machines }: Moment): AppFault {
    // A new leader sees an old fault and the loss of the last leader begin together.
    const sinceMs = Math.min(this.#streak?.sinceMs ?? 0, this.#storedFaultMs() ?? Infinity);
    const away = [...machines.away].filter(([, absence]) => absence.sinceMs > sinceMs - causeMs);
    const [node] =
      away.find(([name]) => this.#nodes.includes(name) && link !== "certificate") ??
      away.find(([, absence]) => needsMachine ?? (type !== "error" && absence.sinceMs < sinceMs + causeMs)) ??
      [];
    const isOfNode = node !== undefined && cause?.startsWith("node/") !== true;
    return {
      link,
      message: message.slice(0, maxMessageLength).toWellFormed(),
      cause: isOfNode ? `node/${node}` : cause,
    };
  }

  #excuse(app: Surveyed, { nowMs, machines: { away, restart }, changes, reboot }: Moment): string | undefined {
    const { state, fault, planned } = this.standing;
    const endMs = this.#workedMs + plannedMs;
    if (fault === undefined || !isFaulty(state)) return undefined;
    const node = fault.cause?.replace(/^node\//, "") ?? "";
    const ofReboot = reboot && this.#excuseOfReboot(reboot, node, nowMs);
    if (ofReboot !== undefined) return ofReboot;
    if (away.get(node)?.isPlanned === false) return undefined;
    const stop = this.#excuseOfStop(nowMs);
    if (stop !== undefined || nowMs >= endMs) return stop;
    this.#wakeAt(endMs);
    if (this.#beganMs !== undefined) return "its start";
    const isUnderWay = away.get(restart.node)?.isPlanned === true;
    if (restart.atMs >= this.#workedMs - (isUnderWay ? plannedMs : changeMs)) return `a restart of ${restart.node}`;
    return changes.latestMs(app, fault) >= this.#workedMs - changeMs ? "an update" : planned;
  }

  /** An ordered reboot covers the outages that began in its turn and concern its machine, for as long as its run waits for them. */
  #excuseOfReboot({ node, sinceMs }: PresentReboot, cause: string, nowMs: number): string | undefined {
    const excuse = `the reboot of ${node}`;
    const isConcerned = cause === node || this.#nodes.includes(node) || this.standing.planned === excuse;
    // The last answer before the turn may be a minute old.
    if (!isConcerned || this.#workedMs < sinceMs - causeMs) return undefined;
    this.#wakeAt(nowMs + changeMs);
    return excuse;
  }

  /** An outage that has begun with the stop of a program is the owner's own doing, until that program has had time to start again. */
  #excuseOfStop(nowMs: number): string | undefined {
    const stop = this.#stopLog.stops.find(
      ({ fromMs, toMs }) => Math.abs(fromMs - this.#workedMs) < causeMs && nowMs < toMs + plannedMs,
    );
    if (stop === undefined) return undefined;
    this.#wakeAt(stop.toMs + plannedMs);
    return `a stop of ${stop.label}`;
  }

  #wakeAt(dueMs: number): void {
    this.dueMs = Math.min(this.dueMs, dueMs);
  }
}
