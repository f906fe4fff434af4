/** The state of each certificate, and what is due. */
import { dayMs, isFromFuture } from "@revoada/utils";
import { advisedTimeMs } from "./advice.ts";
import {
  type Advice,
  type Certificate,
  certificateIn,
  type Claim,
  type Facts,
  type History,
  historyId,
  secretId,
} from "./facts.ts";
import { currentFailure, emptyHistory, hourMs, weekMs } from "./history.ts";
import { covers, namesToOrder } from "./hosts.ts";
import { Limits } from "./limits.ts";
import { type Request, reviewRequests } from "./requests.ts";

const shortLifetimeMs = 10 * dayMs;

export interface Assessment extends Request {
  readonly state: "pending" | "issued" | "failing" | "refused";
  readonly message?: string | undefined;
  readonly history: History;
  /** What the Secret holds now, even if it lacks a host. */
  readonly certificate: Certificate | undefined;
  readonly advice: Advice | undefined;
  readonly renewAtMs: number | undefined;
  /** The end of a back-off or limit. */
  readonly nextTryMs?: number | undefined;
  readonly isDue: boolean;
  /** The renewal should have happened by now, whatever the cause. */
  readonly isOverdue: boolean;
}

export interface Plan {
  readonly certificates: readonly Assessment[];
  readonly claims: readonly Claim[];
  /** Histories that no request or limit needs any more. */
  readonly obsolete: readonly History[];
  /** That about certificates which no Secret holds any more. */
  readonly obsoleteAdvice: readonly Advice[];
}

function renewalTimeMs({ notBeforeMs, notAfterMs }: Certificate, { issued }: History, nowMs: number): number {
  const lifetimeMs = notAfterMs - notBeforeMs;
  const usedMs = Math.round(lifetimeMs * (lifetimeMs < shortLifetimeMs ? 1 / 2 : 2 / 3));
  const issuedMs = issued.findLast((one) => one.notAfterMs === notAfterMs)?.atMs;
  if (issuedMs === undefined || isFromFuture(issuedMs, nowMs)) return notBeforeMs + usedMs;
  // By the dates alone, a clock that is behind would renew too late, and one that is ahead without end.
  return Math.max(Math.min(notBeforeMs, issuedMs) + usedMs, issuedMs + Math.round(lifetimeMs / 8));
}

function isOverdue({ notBeforeMs, notAfterMs }: Certificate, renewAtMs: number, nowMs: number): boolean {
  const graceMs = Math.min(hourMs, (notAfterMs - notBeforeMs) / 8);
  return nowMs >= Math.min(renewAtMs + graceMs, notAfterMs);
}

function isSatisfied(request: Request, { secrets, policy }: Facts): boolean {
  const content = secrets.get(secretId(request));
  if (content?.owner !== "service" || content.server !== policy.server) return false;
  return request.hosts.every((host) => covers(content.certificate?.names ?? [], host));
}

function assess(request: Request, history: History, facts: Facts, limits: Limits, nowMs: number): Assessment {
  const certificate = certificateIn(facts, request);
  const advice = facts.advice.get(certificate?.id ?? "");
  // Advice only brings a renewal forward.
  const advisedMs = certificate && advice ? advisedTimeMs(advice, certificate, history, nowMs) : Infinity;
  const renewAtMs = certificate && Math.min(advisedMs, renewalTimeMs(certificate, history, nowMs));
  const known = {
    ...request,
    history,
    certificate,
    advice,
    renewAtMs,
    isDue: false,
    isOverdue: certificate !== undefined && isOverdue(certificate, renewAtMs ?? 0, nowMs),
  };
  if (request.refusal !== undefined) return { ...known, state: "refused", message: request.refusal };
  const satisfied = isSatisfied(request, facts);
  const isUsable = satisfied && nowMs < (certificate?.notAfterMs ?? 0);
  if (satisfied && nowMs < (renewAtMs ?? 0)) {
    if (isUsable) return { ...known, state: "issued" };
    return {
      ...known,
      state: "failing",
      message: "a new certificate seems expired; check the clocks",
      nextTryMs: renewAtMs,
    };
  }
  const wait = limits.waitOf(history);
  const timed = { ...known, isDue: wait === undefined, nextTryMs: wait?.untilMs };
  const reasons = wait === undefined ? [currentFailure(history)] : [history.message, wait.reason];
  const message = reasons.filter((reason) => reason !== undefined).join("; ");
  if (message !== "") return { ...timed, state: "failing", message };
  return { ...timed, state: isUsable ? "issued" : "pending" };
}

export function plan(facts: Facts, nowMs: number): Plan {
  const { server } = facts.policy;
  const { requests, claims } = reviewRequests(facts);
  const histories = new Map(facts.histories.map((history) => [historyId(history), history]));
  const limits = new Limits(
    facts.histories.filter((history) => history.server === server),
    nowMs,
  );
  const certificates = requests.map((request) => {
    const subject = { server, names: namesToOrder(request.hosts) };
    return assess(request, histories.get(historyId(subject)) ?? emptyHistory(subject), facts, limits, nowMs);
  });
  const used = new Set(certificates.map(({ history }) => history));
  const obsolete = facts.histories.filter(
    (one) => !used.has(one) && Math.abs(nowMs - one.attemptedMs) > weekMs + dayMs,
  );
  const held = new Set([...facts.secrets.values()].map((one) => one.owner === "service" && one.certificate?.id));
  const obsoleteAdvice = [...facts.advice.values()].filter(({ certificate }) => !held.has(certificate));
  return { certificates, claims, obsolete, obsoleteAdvice };
}

/** Renewals that have not failed go first. The others take turns, so that no broken host holds up the rest. */
export function nextDue({ certificates }: Plan): Assessment | undefined {
  const rank = ({ state }: Assessment): number => (state === "issued" ? 0 : 1);
  return certificates
    .filter(({ isDue }) => isDue)
    .toSorted((one, other) => rank(one) - rank(other) || one.history.attemptedMs - other.history.attemptedMs)[0];
}

/** When the plan changes unless the facts do. */
export function nextChangeMs({ certificates }: Plan, nowMs: number): number {
  return certificates
    .flatMap(({ nextTryMs = 0, renewAtMs = 0, certificate }) => [nextTryMs, renewAtMs, certificate?.notAfterMs ?? 0])
    .reduce((first, atMs) => (atMs > nowMs ? Math.min(first, atMs) : first), Infinity);
}
