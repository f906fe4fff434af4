/** Whether the apps of the pods that are ready again answer. */
import type { App, AppsReport, IncidentProgram } from "@revoada/fabric";
import { type Entry, isWaiting, maxReasonLength, type TrackedPod } from "./entry.ts";

/** How long an incident waits for a result. Outlasts a change of leader, after which apps are unknown. */
const resultMs = 2 * 60_000;
/** An app is dated by the leader's clock, which may not be that of the last heartbeat. */
const skewMs = 5_000;
/** A shutdown stops the pods before the last heartbeat, and a loss without a heartbeat was only noticed later. */
const unseenMs = 5 * 60_000;

/** What the app of a pod did since that pod is ready. */
export type Finding =
  | { readonly check: "answered"; readonly atMs: number }
  | { readonly check: "failed"; readonly why: string; readonly sinceMs: number | undefined }
  | { readonly check: "unchecked" | "pending"; readonly why: string };

/** Names the pod that is ready. */
export function readyPodOf({ namespace, pod, replacement = pod }: IncidentProgram): string {
  return `${namespace}/${replacement}`;
}

/** True if only its app keeps the pod waiting. */
export function awaitsApp(tracked: TrackedPod): boolean {
  return isWaiting(tracked) && tracked.program.check !== undefined;
}

/** An app lists only some of its pods, and may not list a new one yet. */
export function appOf({ apps }: AppsReport, program: IncidentProgram): App | undefined {
  const pod = readyPodOf(program);
  return (
    apps.find(({ programs }) => programs.some(({ pods }) => pods.includes(pod))) ??
    apps.find(({ programs }) =>
      programs.some(({ namespace, name }) => namespace === program.namespace && name === program.name),
    )
  );
}

/** Reads a report for which the app's URLs, if it has any, were just asked. */
export function findingOf(report: AppsReport, program: IncidentProgram, wallMs: number): Finding {
  const app = appOf(report, program);
  if (app?.urls.length === 0) return { check: "unchecked", why: "it has no URL" };
  if (report.unknown !== undefined) return { check: "pending", why: report.unknown };
  if (app === undefined) return { check: "unchecked", why: "it belongs to no app" };
  const { state, fault, sinceMs, urls, unchecked } = app;
  if (state === "down") return { check: "failed", why: fault?.message ?? "the cause is not known", sinceMs };
  if (state === "up" || (state === "failing" && urls.some(({ status }) => status !== undefined)))
    return { check: "answered", atMs: wallMs };
  if (state === "unknown" || state === "starting") return { check: "pending", why: `its state is ${state}` };
  return {
    check: "unchecked",
    why: state === "stopped" ? "it is stopped" : unchecked.join("; ") || "no URL was asked",
  };
}

/** An app's `sinceMs` also covers the time in which it only failed in part, and begins anew after a time without checks. Its history tells. */
export function downSinceMs({ history = [], sinceMs }: App): number | undefined {
  const outage = history.slice(history.findLastIndex(({ state }) => state !== "down" && state !== "unknown") + 1);
  return outage.find(({ state }) => state === "down")?.atMs ?? sinceMs;
}

function wasDownBefore({ cause, lostMs, noticedMs, blocks }: Entry, sinceMs: number | undefined): boolean {
  const seenMs = lostMs ?? noticedMs ?? blocks[0]?.timeMs ?? 0;
  const marginMs = lostMs === undefined || cause === "stopped" ? unseenMs : skewMs;
  return sinceMs !== undefined && sinceMs < seenMs - marginMs;
}

/** `ready` has become `answering` in this pass, and was `before` until then. */
function checked(
  entry: Entry,
  before: TrackedPod,
  ready: TrackedPod,
  { finding, wallMs }: { readonly finding: Finding; readonly wallMs: number },
): TrackedPod {
  const earlier = awaitsApp(before) && readyPodOf(before.program) === readyPodOf(ready.program) ? before : undefined;
  // The history of the pod, or the node that timed it, may be gone by now.
  const readyMs = earlier?.program.readyMs ?? ready.program.answeringMs;
  const facts = (check: IncidentProgram["check"], reason?: string): IncidentProgram => ({
    ...ready.program,
    answeringMs: readyMs,
    check,
    readyMs,
    reason: reason?.slice(0, maxReasonLength).toWellFormed(),
  });
  const waiting = (check: IncidentProgram["check"], reason: string | undefined): TrackedPod => ({
    ...ready,
    program: { ...facts(check, reason), state: "waiting", answeringMs: undefined },
    replacementUid: undefined,
    askedSinceMs: earlier?.askedSinceMs ?? wallMs,
  });
  switch (finding.check) {
    case "answered":
      return { ...ready, program: { ...facts("answered"), answeredMs: finding.atMs } };
    case "unchecked":
      return { ...ready, program: facts("unchecked", `its app was not asked: ${finding.why}`) };
    case "failed":
      return wasDownBefore(entry, finding.sinceMs)
        ? { ...ready, program: facts("down-before", `its app was down before the loss: ${finding.why}`) }
        : waiting("failed", `its app does not answer: ${finding.why}`);
    case "pending": {
      const unknownSinceMs = earlier?.unknownSinceMs ?? wallMs;
      if (Math.abs(wallMs - unknownSinceMs) >= resultMs)
        return { ...ready, program: facts("unchecked", `its app could not be checked: ${finding.why}`) };
      // A failure stands until there is another result.
      const { check = "pending", reason = "its app is being checked" } = earlier?.program ?? {};
      return { ...waiting(check, reason), unknownSinceMs };
    }
  }
}

/**
 * Keeps the pods that have become `answering` from `before` to `after` waiting, until their apps have answered or are known not to be asked.
 * `findings` are by {@link readyPodOf}.
 */
export function withAnswers(
  before: readonly Entry[],
  after: readonly Entry[],
  { findings, wallMs }: { readonly findings: ReadonlyMap<string, Finding>; readonly wallMs: number },
): readonly Entry[] {
  return after.map((entry, entryIndex) => ({
    ...entry,
    pods: entry.pods.map((pod, index) => {
      const former = before[entryIndex]?.pods[index];
      if (former === undefined || !isWaiting(former) || pod.program.state !== "answering") return pod;
      const finding = findings.get(readyPodOf(pod.program)) ?? { check: "pending", why: "no result came" };
      return checked(entry, former, pod, { finding, wallMs });
    }),
  }));
}
