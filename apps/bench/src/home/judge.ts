/** Holds what the cluster said during a break against what the visitor saw. */
import type { Message } from "./webhook.ts";
import { logMarker } from "./images.ts";
import type { Timeline, Verdict } from "./observer.ts";

/** `revoada apps` must agree with the visitor within this time. */
export const agreementMs = 90_000;
/** A message must arrive within this time. */
export const messageMs = 180_000;
/** A shorter outage is a restart or a failover. */
const lastingMs = 30_000;

/** One break, from its start until the next begins or the run ends. */
export interface Trial {
  readonly struckMs: number;
  /** When the repair began. */
  readonly repairedMs: number;
  readonly endedMs: number;
  /** Of the apps that it could touch, by name. */
  readonly timelines: ReadonlyMap<string, Timeline>;
  /** Those that may be about it. */
  readonly messages: readonly Message[];
}

/** The result of a {@link Trial}. Durations count from the last visit that succeeded, but not from before the break. */
export interface Outcome {
  /** The apps whose outage lasted until the repair. */
  readonly victims: readonly string[];
  readonly seen: readonly string[];
  /** Until the last of them was listed as down. */
  readonly agreedAfterMs: number | undefined;
  /** Their last verdicts before the repair. */
  readonly said: readonly string[];
  readonly messageAfterMs: number | undefined;
  readonly messagesBefore: number;
  readonly messagesAfter: number;
  /** What the cluster has failed to see or to tell. */
  readonly misses: readonly string[];
  /** What is wrong even if it cannot see the break. */
  readonly faults: readonly string[];
}

const seconds = (durationMs: number): string => `${Math.round(durationMs / 1000)} s`;

/** When the outage began that still lasts at `atMs`. Undefined if there is none. */
export function outageStartMs({ visits }: Timeline, struckMs: number, atMs: number): number | undefined {
  const earlier = visits.filter(({ endedMs }) => endedMs <= atMs);
  if (earlier.at(-1)?.failure === undefined) return undefined;
  return Math.max(struckMs, earlier.findLast(({ failure }) => failure === undefined)?.atMs ?? 0);
}

function verdictAt({ verdicts }: Timeline, atMs: number): Verdict | undefined {
  return verdicts.findLast((verdict) => verdict.atMs <= atMs);
}

/** Since when the app has been listed as down, and never as anything else than that or not known. */
function downSinceMs({ verdicts, visits }: Timeline, atMs: number): number | undefined {
  // An app that serves its pages and refuses writes is failing.
  const isReadable = visits.findLast(({ endedMs }) => endedMs <= atMs)?.failure?.startsWith("write") === true;
  const agrees = (state: string): boolean => state === "down" || (isReadable && state === "failing");
  const known = verdicts.filter((verdict) => verdict.atMs <= atMs && verdict.state !== "unknown");
  return known[known.findLastIndex(({ state }) => !agrees(state)) + 1]?.atMs;
}

function recoveryFaults(name: string, timeline: Timeline, { repairedMs, endedMs }: Trial): readonly string[] {
  const answer = timeline.visits.find(({ atMs, failure }) => atMs > repairedMs && failure === undefined);
  if (answer === undefined) return [`${name} does not answer after the repair`];
  const state = verdictAt(timeline, Math.min(answer.atMs + agreementMs, endedMs))?.state;
  return state === "up" ? [] : [`${name} answers after the repair, but stays ${state}`];
}

function lateness(what: string, afterMs: number | undefined, limitMs: number): readonly string[] {
  if (afterMs === undefined) return [`${what} is missing`];
  return afterMs > limitMs ? [`${what} took ${seconds(afterMs)}`] : [];
}

export function judgeTrial(trial: Trial): Outcome {
  const { struckMs, repairedMs, endedMs, timelines } = trial;
  const outages = [...timelines]
    .map(([name, timeline]) => ({ name, timeline, startMs: outageStartMs(timeline, struckMs, repairedMs) ?? Infinity }))
    .filter(({ startMs }) => repairedMs - startMs >= lastingMs);
  const delays = outages.map(({ timeline, startMs }) => (downSinceMs(timeline, repairedMs) ?? Infinity) - startMs);
  const longestMs = Math.max(...delays);
  const agreedAfterMs = Number.isFinite(longestMs) ? Math.max(0, longestMs) : undefined;
  const before = trial.messages.filter(({ atMs }) => atMs >= struckMs && atMs < repairedMs);
  const after = trial.messages.filter(({ atMs }) => atMs >= repairedMs && atMs < endedMs);
  const firstMs = Math.min(...outages.map(({ startMs }) => startMs));
  const messageAfterMs = before[0] && outages.length > 0 ? before[0].atMs - firstMs : undefined;
  const failures = outages.map(
    ({ timeline }) => timeline.visits.findLast((visit) => visit.endedMs <= repairedMs)?.failure ?? "",
  );
  const said = outages.map(({ timeline }) => {
    const { state = "nothing", fault } = verdictAt(timeline, repairedMs) ?? {};
    return fault === undefined ? state : `${fault.link}: ${fault.message}`;
  });
  const misses = [
    ...lateness('the state "down"', agreedAfterMs, agreementMs),
    ...lateness("the message", messageAfterMs, messageMs),
  ];
  return {
    victims: outages.map(({ name }) => name),
    seen: [...new Set(failures)],
    agreedAfterMs,
    said: [...new Set(said)],
    messageAfterMs,
    messagesBefore: before.length,
    messagesAfter: after.length,
    misses: outages.length > 0 ? misses : [],
    faults: [
      ...(outages.length === 0 ? ["the visitor saw no lasting outage, so it proves nothing"] : []),
      ...(before.length > 1 ? [`${before.length} messages during the break`] : []),
      ...(after.length > 1 ? [`${after.length} messages after the repair`] : []),
      ...outages.flatMap(({ name, timeline }) => recoveryFaults(name, timeline, trial)),
    ],
  };
}

/** The times at which an app became "down", although no visit failed around then. */
export function falseAlarms({ visits, verdicts }: Timeline): readonly Verdict[] {
  const hasFailedNear = (atMs: number): boolean =>
    visits.some(
      (visit) => visit.failure !== undefined && visit.atMs > atMs - agreementMs && visit.atMs < atMs + 10_000,
    );
  return verdicts.filter(({ state, atMs }) => state === "down" && !hasFailedNear(atMs));
}

/** The messages with output of the web app or of PostgreSQL, or with Traefik's complaint. */
export function quotingLogs(messages: readonly Message[]): readonly Message[] {
  const output = new RegExp(`${logMarker}|FATAL|PANIC|psql:|could not find the database system|acesslog`);
  return messages.filter(({ body }) => output.test(body));
}

/** The messages that have an app's name as a word. */
export function naming(name: string, messages: readonly Message[]): readonly Message[] {
  return messages.filter(({ text }) => new RegExp(`\\b${name}\\b`).test(text));
}
