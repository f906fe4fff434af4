/** Decides which faults of apps, and which of their ends, are due to be reported. */
import type { App, AppsReport } from "@revoada/fabric";
import { AppHistory, type Fault } from "./app-history.ts";
import { faultDraft, type NamedFault, type Recovery, recoveryDraft } from "./app-text.ts";
import type { Draft } from "./message.ts";

/** Keeps the journal within one catalog value. Further apps are reported once there is room. */
const maxReported = 500;
/** For how long an app must work to count as recovered. A crash loop has good half minutes. */
const recoveredMs = 60_000;
const recoveredFromFlappingMs = 5 * 60_000;
/** Faults that begin within this time, and recoveries, share a message. */
const togetherMs = 60_000;
/** An app that is noticed this long after another with its cause adds no message. */
const sameCauseMs = 2 * 60_000;

/** The last report about an app. */
export interface ReportedApp extends Fault {
  readonly id: string;
  /** The same for the apps of one message. */
  readonly reportedMs: number;
  readonly isFlapping: boolean;
  /** The lost node whose message named it. */
  readonly node?: string | undefined;
}

/** An app that is neither muted nor stopped. */
export interface AppStatus {
  readonly app: App;
  readonly reported: ReportedApp | undefined;
  /** Absent while it is planned. */
  readonly fault: Fault | undefined;
  readonly plannedFault: Fault | undefined;
  /** A fault that the owner does not know of, and should by now. */
  readonly due: Fault | undefined;
  /** Present while it works. */
  readonly wellSinceMs: number | undefined;
}

/** What the messages about lost nodes do with apps, by their ids. */
export interface AppsOfLosses {
  /** Those that a message names now, with its node. */
  readonly named: ReadonlyMap<string, string>;
  /** Those that a message will name soon. */
  readonly held: ReadonlySet<string>;
}

export function recoveryOf({ app, reported, wellSinceMs }: AppStatus): Recovery | undefined {
  if (reported === undefined || wellSinceMs === undefined) return undefined;
  return { app, was: reported.state, sinceMs: reported.sinceMs, untilMs: wellSinceMs };
}

export class AppTracker {
  #histories = new Map<string, AppHistory>();
  #report: AppsReport = { apps: [] };
  #nowMs = 0;

  observe(report: AppsReport, wallMs: number): void {
    this.#report = report;
    this.#nowMs = Math.round(wallMs);
    // A report that knows no state may also lack apps.
    const histories = new Map(report.unknown === undefined ? [] : this.#histories);
    for (const app of report.apps.filter(isWatched)) {
      const history = this.#histories.get(app.id) ?? new AppHistory();
      history.observe(app, this.#nowMs);
      histories.set(app.id, history);
    }
    this.#histories = histories;
  }

  /** Faults count from `notBeforeMs`, the return of the quorum, whose own message covers the time before. */
  statuses(before: readonly ReportedApp[], notBeforeMs: number): readonly AppStatus[] {
    const byId = new Map(before.map((one) => [one.id, one]));
    return this.#report.apps.filter(isWatched).flatMap((app) => {
      const history = this.#histories.get(app.id);
      if (history === undefined) return [];
      const reported = byId.get(app.id);
      if (reported?.state === "failing") history.markFailingAt(reported.reportedMs);
      const { fault, plannedFault, wellSinceMs } = history;
      const lastReportedMs = reported?.reportedMs ?? -Infinity;
      const isCovered = before.some((one) => one.reportedMs > lastReportedMs && hasSameCause(one, fault));
      if (reported !== undefined || isCovered)
        history.markReported(reported?.state === "failing" ? ["failing"] : ["down", "failing"]);
      const hasRoom = reported !== undefined || before.length < maxReported;
      const due = hasRoom && !isCovered ? this.#dueFault(history, reported, notBeforeMs) : undefined;
      return { app, reported, fault, plannedFault, due, wellSinceMs };
    });
  }

  due(
    before: readonly ReportedApp[],
    statuses: readonly AppStatus[],
    { named, held }: AppsOfLosses,
  ): { readonly reported: readonly ReportedApp[]; readonly drafts: readonly Draft[] } {
    // An app that was deleted, stopped or muted ends without a message.
    const reported = new Map(
      before
        .filter(({ id }) => this.#histories.has(id) || this.#report.unknown !== undefined)
        .map((one) => [one.id, { ...one, isFlapping: this.#isFlapping(one.id, one) }]),
    );
    const record = ({ app: { id }, fault }: NamedFault, node?: string): void => {
      const last = reported.get(id);
      // An outage that goes on keeps its beginning.
      const sinceMs = last !== undefined && node !== undefined && last.node === node ? last.sinceMs : fault.sinceMs;
      const isFlapping = fault.state === "flapping" || this.#isFlapping(id, last);
      if (last !== undefined || reported.size < maxReported)
        reported.set(id, { ...fault, id, sinceMs, reportedMs: this.#nowMs, isFlapping, node });
    };
    for (const { app, fault, wellSinceMs } of statuses.filter((one) => named.has(one.app.id))) {
      if (fault !== undefined) record({ app, fault }, named.get(app.id));
      else if (wellSinceMs !== undefined) reported.delete(app.id);
    }
    const others = statuses.filter(({ app }) => !named.has(app.id) && !held.has(app.id));
    const faults = faultsToReport(others);
    for (const one of faults) record(one);
    const recoveries = this.#recoveriesToReport(others.filter(({ due }) => due === undefined));
    for (const { app } of recoveries) reported.delete(app.id);
    const drafts = [faultDraft(faults), recoveryDraft(recoveries)].filter((draft) => draft !== undefined);
    return { reported: [...reported.values()], drafts };
  }

  #isFlapping(id: string, reported: ReportedApp | undefined): boolean {
    return reported?.isFlapping === true || this.#histories.get(id)?.isFlapping === true;
  }

  #dueFault(history: AppHistory, reported: ReportedApp | undefined, notBeforeMs: number): Fault | undefined {
    const lasting = history.lastingFault(notBeforeMs);
    if (reported === undefined) return lasting ?? history.recurringFault(["down", "failing"], notBeforeMs);
    if (reported.state === "failing" && lasting?.state !== "failing")
      return lasting ?? history.recurringFault(["down"], notBeforeMs);
    if (lasting === undefined) return undefined;
    // Visitors are served again, but the app has not recovered.
    if (reported.state === "down" && lasting.state === "failing")
      return this.#nowMs - Math.max(lasting.sinceMs, reported.reportedMs) >= recoveredFromFlappingMs
        ? lasting
        : undefined;
    // The wait for the end of a flapping must not hide another fault.
    const isNew = lasting.sinceMs > reported.reportedMs && lasting.why !== reported.why;
    const isWorse = reported.state === "flapping" && lasting.state === "down" && history.gapMs === 0;
    return isNew && (history.gapMs >= recoveredMs || isWorse) ? lasting : undefined;
  }

  #recoveriesToReport(statuses: readonly AppStatus[]): readonly Recovery[] {
    const well = statuses.flatMap((status) => {
      const { reported, wellSinceMs } = status;
      if (reported === undefined || wellSinceMs === undefined) return [];
      const waitMs = this.#isFlapping(reported.id, reported) ? recoveredFromFlappingMs : recoveredMs;
      return { status, reportedMs: reported.reportedMs, dueMs: wellSinceMs + waitMs };
    });
    const due = [...Map.groupBy(well, ({ reportedMs }) => reportedMs).values()].flatMap((ofMessage) => {
      const firstMs = Math.min(...ofMessage.map(({ dueMs }) => dueMs));
      const together = ofMessage.filter(({ dueMs }) => dueMs <= firstMs + togetherMs);
      return together.every(({ dueMs }) => dueMs <= this.#nowMs) ? together : [];
    });
    return due.flatMap(({ status }) => recoveryOf(status) ?? []);
  }
}

function isWatched({ isMuted, state }: App): boolean {
  return !isMuted && state !== "stopped";
}

/** An address without a proxy loses its holder, so one break shows as either. Undefined for a lost node. */
function sharedCauseOf({ cause }: Fault): string | undefined {
  if (cause?.startsWith("node/") === true) return undefined;
  return cause?.startsWith("address/") === true ? "proxy" : cause;
}

/** Not for a lost node, since its message must have named all that stays down. */
function hasSameCause(reported: Fault, fault: Fault | undefined): boolean {
  const cause = fault && sharedCauseOf(fault);
  if (fault === undefined || cause === undefined || cause !== sharedCauseOf(reported)) return false;
  return Math.abs(fault.sinceMs - reported.sinceMs) <= sameCauseMs;
}

/** The faults that are due, and younger ones that came with them. */
function faultsToReport(statuses: readonly AppStatus[]): readonly NamedFault[] {
  const due = statuses.flatMap((one) => one.due ?? []);
  const cameWith = ({ cause, sinceMs }: Fault): boolean =>
    due.some((one) => (cause !== undefined && cause === one.cause) || Math.abs(sinceMs - one.sinceMs) <= togetherMs);
  return statuses.flatMap(({ app, reported, fault, plannedFault, due: own }) => {
    if (own !== undefined) return { app, fault: own };
    // Its excuse ends a moment later.
    if (reported === undefined && plannedFault !== undefined && due.some((one) => hasSameCause(one, plannedFault)))
      return { app, fault: plannedFault };
    return reported === undefined && fault !== undefined && cameWith(fault) ? { app, fault } : [];
  });
}
