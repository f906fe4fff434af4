/** Holds what the cluster said in a year, and what it left unsaid, against what the visitors saw. Pure. */
import { agreementMs, falseAlarms, messageMs } from "../home/judge.ts";
import type { Timeline, Visit } from "../home/observer.ts";

/** A check and a visit do not come at the same instant. */
const nearMs = 15_000;
/** A message about a fault waits up to this long for the apps, or for a planned stop to end. */
const afterFaultMs = 200_000;

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A message that has reached the webhook. */
export interface Notice {
  /** When the cluster wrote it. */
  readonly timeMs: number;
  readonly arrivedMs: number;
  readonly event: string;
  readonly severity: string;
  /** The title, then the lines. */
  readonly lines: readonly string[];
}

/** What was seen of one app. */
export interface AppDiary extends Timeline {
  /** When its owner had stopped it. */
  readonly stops: readonly Span[];
  /** When an incident says that it answered. */
  readonly answeredMs: readonly number[];
  /** For each failover that has lost records, the time from the first of them to the last. */
  readonly losses: readonly Span[];
}

export interface Diary {
  /** From when the present release ran on all machines. The earlier one did not ask its apps. */
  readonly sinceMs: number;
  /** When the upgrade to it began, which may send no message either. */
  readonly upgradeMs?: number | undefined;
  readonly endMs: number;
  readonly apps: ReadonlyMap<string, AppDiary>;
  readonly notices: readonly Notice[];
  /** The events that the owner has not planned, or that went wrong. */
  readonly faults: readonly Span[];
}

const at = (timeMs: number): string => new Date(timeMs).toISOString();
const seconds = ({ fromMs, toMs }: Span): string => `${Math.round((toMs - fromMs) / 1000)} s`;

/** Each lasts from a visit that fails to the end of the next that succeeds. A visit that is answered after over a second is one too. */
export function outagesOf(visits: readonly Visit[]): readonly Span[] {
  const outages: Span[] = [];
  let fromMs: number | undefined;
  for (const { atMs, endedMs, failure } of visits) {
    if (failure !== undefined || endedMs - atMs > 1000) fromMs ??= atMs;
    if (failure !== undefined || fromMs === undefined) continue;
    outages.push({ fromMs, toMs: endedMs });
    fromMs = undefined;
  }
  return fromMs === undefined ? outages : [...outages, { fromMs, toMs: visits.at(-1)?.endedMs ?? fromMs }];
}

function hasVisit({ visits }: Timeline, isAnswered: boolean, { fromMs, toMs }: Span): boolean {
  return visits.some(
    ({ atMs, endedMs, failure }) => (failure === undefined) === isAnswered && endedMs >= fromMs && atMs <= toMs,
  );
}

function answersNear(app: Timeline, timeMs: number): boolean {
  return hasVisit(app, true, { fromMs: timeMs - nearMs, toMs: timeMs + nearMs });
}

/** The parts of a message in which the app is the subject of one of these verbs. */
function says({ lines }: Notice, name: string, verbs: string): boolean {
  const list = String.raw`(?:(?:, | and )[\w/-]+)*`;
  return lines.some((line) => new RegExp(String.raw`(?<![\w/])${name}${list} (?:${verbs})`).test(line));
}

function saysRecovered(notice: Notice, name: string): boolean {
  const isListed = notice.lines.some((line) => new RegExp(String.raw`apps? recovered: .*\b${name}\b`).test(line));
  return isListed || says(notice, name, "answers? again");
}

function falseStates(app: AppDiary, endMs: number): readonly string[] {
  const spans = app.verdicts.map(({ state, atMs }, place) => ({
    state,
    fromMs: atMs,
    toMs: app.verdicts[place + 1]?.atMs ?? endMs,
  }));
  const outages = outagesOf(app.visits);
  const overlapMs = (one: Span, other: Span): number =>
    Math.min(one.toMs, other.toMs) - Math.max(one.fromMs, other.fromMs);
  const isStale = (span: Span): boolean => outages.some((outage) => overlapMs(span, outage) > agreementMs);
  const staysDown = ({ fromMs, toMs }: Span): boolean =>
    toMs - fromMs > agreementMs && !hasVisit(app, false, { fromMs: toMs - agreementMs, toMs });
  return [
    ...falseAlarms(app).map(({ atMs, fault }) => `answered, and was down at ${at(atMs)}: ${fault?.message}`),
    ...spans.flatMap((span) => {
      const { state, fromMs } = span;
      if (state === "up" && !answersNear(app, fromMs)) return `became up at ${at(fromMs)} without an answer`;
      if (["up", "running"].includes(state) && isStale(span))
        return `stayed ${state} from ${at(fromMs)} through an outage`;
      return state === "down" && staysDown(span) ? `stayed down from ${at(fromMs)} while it answered` : [];
    }),
    ...app.answeredMs
      .filter((timeMs) => !answersNear(app, timeMs))
      .map((timeMs) => `did not answer at ${at(timeMs)}, as an incident says`),
  ];
}

function falseNotices(name: string, app: AppDiary, notices: readonly Notice[]): readonly string[] {
  return notices.flatMap((notice) => {
    const { timeMs, lines } = notice;
    const hasFailed = hasVisit(app, false, { fromMs: timeMs - agreementMs, toMs: timeMs + nearMs });
    const isFalse =
      (says(notice, name, "is down|are down") && !hasFailed) ||
      (saysRecovered(notice, name) && !answersNear(app, timeMs));
    return isFalse ? `was not as the message of ${at(timeMs)} says: ${lines.join(" / ")}` : [];
  });
}

/** Without a quorum the cluster knows nothing of its apps, so a message about that stands for all. */
function silences(name: string, app: AppDiary, { notices, sinceMs, endMs }: Diary): readonly string[] {
  const within = (fromMs: number, waitMs: number): readonly Notice[] =>
    notices.filter(({ arrivedMs }) => arrivedMs >= fromMs && arrivedMs <= fromMs + waitMs);
  const isAbout = (notice: Notice): boolean =>
    notice.event === "quorum" || says(notice, name, "is down|are down|is failing|are failing|keeps? failing");
  const isStopped = ({ fromMs }: Span): boolean =>
    app.stops.some((stop) => stop.fromMs <= fromMs && fromMs <= stop.toMs);
  const untoldOutages = outagesOf(app.visits)
    .filter((outage) => outage.fromMs >= sinceMs && outage.toMs - outage.fromMs > messageMs && !isStopped(outage))
    .filter(({ fromMs }) => !within(fromMs, messageMs).some(isAbout));
  const untoldLosses = app.losses
    .filter(({ toMs }) => toMs >= sinceMs && toMs + messageMs < endMs)
    .filter(
      (loss) => !within(loss.toMs, messageMs).some((notice) => statedMs(notice, name) >= loss.toMs - loss.fromMs),
    );
  return [
    ...untoldOutages.map((outage) => `was down for ${seconds(outage)} from ${at(outage.fromMs)}, and no message came`),
    ...untoldLosses.map((loss) => `lost ${seconds(loss)} of writes at ${at(loss.toMs)}, and no message said so`),
  ];
}

function statedMs({ lines }: Notice, name: string): number {
  const [, stated = "-1"] = new RegExp(String.raw`\b${name} lost up to (\d+) s`).exec(lines.join("\n")) ?? [];
  return Number(stated) * 1000;
}

/** An app that it calls down must have gone down during that fault, and not in a planned change that followed. */
function isAboutFault(notice: Notice, { fromMs, toMs }: Span, apps: Diary["apps"]): boolean {
  if (notice.timeMs < fromMs || notice.timeMs > toMs + afterFaultMs) return false;
  return [...apps]
    .filter(([name]) => says(notice, name, "is down|are down"))
    .every(([, app]) => hasVisit(app, false, { fromMs, toMs }));
}

/** Planned changes that go well send nothing. Problems and risks have waits of many minutes, and are not judged. */
function needlessNotices({ apps, notices, faults, sinceMs, upgradeMs = sinceMs }: Diary): readonly string[] {
  return notices
    .filter(({ event, severity }) => ["app", "incident", "quorum"].includes(event) && severity !== "ok")
    .filter(({ timeMs }) => timeMs >= upgradeMs)
    .filter((notice) => !faults.some((fault) => isAboutFault(notice, fault, apps)))
    .map(({ timeMs, lines }) => `a message without a fault at ${at(timeMs)}: ${lines.join(" / ")}`);
}

export function judgeDiary(diary: Diary): readonly string[] {
  const ofApps = [...diary.apps].flatMap(([name, app]) =>
    [...falseStates(app, diary.endMs), ...falseNotices(name, app, diary.notices), ...silences(name, app, diary)].map(
      (finding) => `${name} ${finding}`,
    ),
  );
  return [...ofApps, ...needlessNotices(diary)];
}
