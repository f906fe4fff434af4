/** What users and other services are told. */
import type { ClusterNode, PresentReboot, Reboots, ServiceProblem } from "@revoada/fabric";
import { presentName, type Run } from "./core/run.ts";
import { describeWindow, type RebootWindow } from "./core/window.ts";
import { needsReboot } from "./gossip.ts";
import { openingOf } from "./local-time.ts";
import type { State } from "./store.ts";

/** The present or last run. */
export interface RunReport {
  readonly id: string;
  /** `resolved` follows `stopped`, once what was missing is back or the owner has dismissed it. */
  readonly state: "running" | "done" | "cancelled" | "stopped" | "resolved";
  /** Why it was cancelled, or has stopped. */
  readonly reason?: string | undefined;
  readonly source: "named" | "all" | "window";
  readonly startedMs: number;
  /** For each step. */
  readonly timeoutMs: number;
  readonly rebooted: readonly string[];
  /** The machines that have not rebooted, in their order. */
  readonly remaining: readonly string[];
  /** What it does or waits for now. */
  readonly doing?: string | undefined;
  /** The last 200 lines. Their numbers rise. */
  readonly log: readonly { readonly number: number; readonly atMs: number; readonly text: string }[];
}

/** The answer of the control method `reboot.status`. */
export interface RebootReport {
  readonly run?: RunReport | undefined;
  readonly window?: RebootWindow | undefined;
  /** The machines that have `/run/reboot-required`. */
  readonly required: readonly string[];
  /** Those of them that the window could not reboot. */
  readonly deferred: readonly { readonly name: string; readonly reason: string }[];
}

export function runReport(run: Run): RunReport {
  const { id, source, startedMs, timeoutMs, rebooted, doing, log, step, interruption } = run;
  // An end is told once the cordon is gone.
  const state = step === "undo" ? "running" : (interruption?.type ?? (step === "over" ? "done" : "running"));
  const remaining = run.targets.map(({ name }) => name).filter((name) => !rebooted.includes(name));
  return { id, state, reason: interruption?.reason, source, startedMs, timeoutMs, rebooted, remaining, doing, log };
}

export function reportOf({ run, window, progress }: State, members: readonly ClusterNode[]): RebootReport {
  const required = members.filter(needsReboot).map(({ name }) => name);
  const deferred = progress?.deferred.filter(({ name }) => required.includes(name)) ?? [];
  return { run: run && runReport(run), window, required, deferred };
}

/** The line in `revoada status`. There is none while nothing is set, needed or under way. */
export function summaryOf({ run, window, required }: RebootReport): string | undefined {
  const parts: string[] = [];
  if (run?.state === "stopped") parts.push("stopped");
  if (run?.state === "running")
    parts.push(
      `${run.rebooted.length} of ${run.rebooted.length + run.remaining.length} rebooted`,
      run.doing ?? run.log.at(-1)?.text.trim() ?? "",
    );
  if (required.length > 0) parts.push(`needed by ${required.join(", ")}`);
  if (window !== undefined) parts.push(`window ${describeWindow(window)}`);
  return parts.length === 0 ? undefined : parts.join("; ");
}

export function stopOf({ run }: State): ReturnType<Reboots["stopped"]> {
  if (run?.interruption?.type !== "stopped") return undefined;
  // A run whose machine has returned late can stop again while it spreads the apps.
  return { id: `${run.id}/${run.targets.length}`, reason: run.interruption.reason };
}

/** Without a quorum no leader ends a step, so the timeout is applied here too. A clock that is far behind must not extend it. */
export function presentOf({ run }: State, nowMs: number): PresentReboot | undefined {
  if (run?.turnMs === undefined || !["vacate", "confirm", "reboot", "admit", "recover"].includes(run.step))
    return undefined;
  return Math.abs(nowMs - run.stepMs) < run.timeoutMs ? { node: presentName(run), sinceMs: run.turnMs } : undefined;
}

export function problemsOf(state: State, members: readonly ClusterNode[], nowMs: number): readonly ServiceProblem[] {
  const { window, progress, restoredWindow } = state;
  const problems: ServiceProblem[] = [];
  const warn = (message: string): void => void problems.push({ subject: "reboot-window", message, failsHealth: false });
  const stop = stopOf(state);
  if (stop !== undefined) {
    const remedy =
      state.run?.interruption?.awaitsReturn === true
        ? "For the steps, run: revoada reboot status"
        : "That was so at the time, and may have passed. Order the reboots again, or run: revoada reboot cancel";
    const message = `the reboots have stopped: ${stop.reason}. ${remedy}`;
    problems.push({ subject: "reboot", message, failsHealth: true });
  }
  if (restoredWindow !== undefined)
    warn(
      `the reboot window is off since a restore: it was ${describeWindow(restoredWindow)}. Set it again, or run: revoada reboot window off`,
    );
  const { deferred } = reportOf({ progress }, members);
  // While it is open, the obstacle may still pass.
  if (window !== undefined && deferred.length > 0 && openingOf(window, nowMs) !== progress?.opening)
    for (const { name, reason } of deferred) warn(`the window has not rebooted ${name}: ${reason}`);
  return problems;
}
