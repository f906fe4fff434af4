/** A run of reboots, and how the result of one step leads to the next. The whole run is stored after each step, so any leader can go on. */
import type { PlainValue } from "@revoada/fabric";

const maxLogLines = 200;

/**
 * Each machine goes through `check`, `vacate`, `confirm`, `reboot`, `admit` and `recover`, and the last is followed by `spread`. A run that is
 * cancelled or stops takes `undo` if a machine may be cordoned, and then `await` if that machine or its apps are still missing.
 */
export type Step =
  | "check"
  | "vacate"
  | "confirm"
  | "reboot"
  | "admit"
  | "recover"
  | "spread"
  | "undo"
  | "await"
  | "over";

/** A machine in the boot that the order is to end. */
export interface Target {
  readonly name: string;
  readonly bootId: string;
}

/** Why a run did not reach its end. */
export interface Interruption {
  /** `resolved` follows `stopped`, once what was missing is back or the owner has dismissed it. */
  readonly type: "cancelled" | "stopped" | "resolved";
  readonly reason: string;
  /** True if the return of the machine and its apps resolves it. */
  readonly awaitsReturn?: boolean | undefined;
}

export interface Order {
  readonly id: string;
  /** `named` is the only one that may go on while another machine is down. */
  readonly source: "named" | "all" | "window";
  /** For a window: the opening in which it began. */
  readonly opening?: number | undefined;
  /** Those that are still to reboot, the present one first. */
  readonly targets: readonly Target[];
  readonly allowsDowntime: boolean;
  /** For each step. */
  readonly timeoutMs: number;
}

export interface Run extends Order {
  readonly startedMs: number;
  readonly step: Step;
  /** When the step began. */
  readonly stepMs: number;
  /** When the present machine passed its check. */
  readonly turnMs?: number | undefined;
  /** What the step does or waits for. */
  readonly doing?: string | undefined;
  readonly rebooted: readonly string[];
  /** The layouts before the first machine, and before the present one. */
  readonly first?: PlainValue | undefined;
  readonly before?: PlainValue | undefined;
  readonly interruption?: Interruption | undefined;
  /** The last lines. Their numbers rise. */
  readonly log: readonly { readonly number: number; readonly atMs: number; readonly text: string }[];
}

/** What one attempt at a step has found. `skipped` leaves out the present machine, and `closed` all that remain. */
export type Result =
  | { readonly type: "done"; readonly layout?: PlainValue }
  | { readonly type: "waiting" | "failed" | "skipped" | "closed"; readonly reason: string };

/** The time of a result. */
export interface Moment {
  readonly nowMs: number;
  /** True if the step has outlasted the timeout. */
  readonly isLate: boolean;
}

function logged(run: Run, text: string, atMs: number): Run {
  const number = (run.log.at(-1)?.number ?? 0) + 1;
  return { ...run, log: [...run.log, { number, atMs, text }].slice(-maxLogLines) };
}

function enter(run: Run, step: Step, nowMs: number, text?: string): Run {
  const layouts = step === "over" ? { first: undefined, before: undefined } : {};
  const entered = { ...run, ...layouts, step, stepMs: nowMs, doing: undefined };
  return text === undefined ? entered : logged(entered, text, nowMs);
}

/** Adds what a long step has said of its work. */
export function withProgress(run: Run, line: string, nowMs: number): Run {
  return logged({ ...run, doing: undefined }, `  ${line}`, nowMs);
}

export function newRun(order: Order, nowMs: number): Run {
  const run: Run = { ...order, startedMs: nowMs, step: "check", stepMs: nowMs, rebooted: [], log: [] };
  return logged(run, `order: ${order.targets.map(({ name }) => name).join(", ")}`, nowMs);
}

/** The name of the machine whose turn it is. */
export function presentName({ targets }: Run): string {
  return targets[0]?.name ?? "";
}

/** True if a machine may be cordoned. */
export function mayHaveCordon({ step }: Run): boolean {
  return ["vacate", "confirm", "reboot", "admit", "spread", "undo"].includes(step);
}

/** True until it has ended, or only waits for what it has reported as missing. */
export function isRunning({ step }: Run): boolean {
  return step !== "over" && step !== "await";
}

function interrupt(run: Run, interruption: Interruption, nowMs: number): Run {
  const afterUndo = interruption.awaitsReturn === true ? "await" : "over";
  const step = mayHaveCordon(run) ? "undo" : afterUndo;
  return enter({ ...run, interruption }, step, nowMs, `${interruption.type}: ${interruption.reason}`);
}

function stop(run: Run, reason: string, nowMs: number, awaitsReturn?: boolean): Run {
  // The first cause stays, and the owner learns of the cordon.
  if (run.step !== "undo") return interrupt(run, { type: "stopped", reason, awaitsReturn }, nowMs);
  const both = `${run.interruption?.reason}; a machine may still be cordoned: ${reason}`;
  return enter({ ...run, interruption: { type: "stopped", reason: both } }, "over", nowMs, `stopped: ${both}`);
}

/** Ends a run, or dismisses its stop. Returns the same run if there is nothing to do. */
export function cancel(run: Run, reason: string, nowMs: number): Run {
  const { interruption } = run;
  if (interruption?.type === "stopped") {
    const resolved: Run = { ...run, interruption: { type: "resolved", reason: interruption.reason } };
    return enter(resolved, run.step === "undo" ? "undo" : "over", nowMs, `dismissed: ${reason}`);
  }
  if (run.step === "over" || run.step === "undo") return run;
  return interrupt(run, { type: "cancelled", reason }, nowMs);
}

function goOn(run: Run, targets: readonly Target[], nowMs: number): Run {
  const next = { ...run, targets, before: undefined };
  if (targets.length > 0) return enter(next, "check", nowMs);
  return run.rebooted.length > 0 ? enter(next, "spread", nowMs, "spreading the apps") : enter(next, "over", nowMs);
}

function afterDone(run: Run, layout: PlainValue | undefined, nowMs: number): Run {
  const name = presentName(run);
  switch (run.step) {
    case "check": {
      const noted = { ...run, first: run.first ?? layout, before: layout, turnMs: nowMs };
      return enter(noted, "vacate", nowMs, `${name}: moving addresses and apps away`);
    }
    case "vacate":
      return enter(run, "confirm", nowMs);
    case "confirm":
      return enter(run, "reboot", nowMs, `${name}: rebooting`);
    case "reboot":
      return enter({ ...run, rebooted: [...run.rebooted, name] }, "admit", nowMs, `${name}: back`);
    case "admit":
      return enter(run, "recover", nowMs);
    case "recover":
      return goOn(logged(run, `${name}: votes, copies and apps are whole`, nowMs), run.targets.slice(1), nowMs);
    case "undo":
      return enter(run, run.interruption?.awaitsReturn === true ? "await" : "over", nowMs);
    case "await": {
      const interruption = { type: "resolved", reason: run.interruption?.reason ?? "" } as const;
      const rebooted = [...new Set([...run.rebooted, name])];
      const resolved = { ...run, interruption, rebooted, targets: run.targets.slice(1) };
      return enter(resolved, "spread", nowMs, `resolved: ${name} and its apps are back`);
    }
    case "spread":
    case "over":
      return enter(run, "over", nowMs);
  }
}

/** Resolves the stop for a machine that will not return. */
function withoutMachine(run: Run, reason: string, nowMs: number): Run {
  const interruption = { type: "resolved", reason: run.interruption?.reason ?? "" } as const;
  const resolved = { ...run, interruption, targets: run.targets.slice(1) };
  return enter(resolved, "over", nowMs, `resolved without ${presentName(run)}: ${reason}`);
}

function afterTimeout(run: Run, reason: string, nowMs: number): Run {
  const name = presentName(run);
  if (run.step === "reboot") return stop(run, reason, nowMs, true);
  if (run.step === "admit" || run.step === "recover")
    return stop(run, `not back after the reboot of ${name}: ${reason}`, nowMs, true);
  if (run.step === "undo") return stop(run, reason, nowMs);
  if (run.step === "spread") return stop(run, `the apps were not spread: ${reason}`, nowMs);
  // Nothing has moved, and the next window tries again.
  if (run.step === "check" && run.source === "window")
    return advance(run, { type: "closed", reason }, { nowMs, isLate: false });
  return stop(run, `${name} was not rebooted: ${reason}`, nowMs);
}

/** True if a machine would still be rebooted after this step. */
function leadsToReboot({ step, targets }: Run): boolean {
  if (step === "check" || step === "vacate" || step === "confirm") return true;
  return (step === "reboot" || step === "admit" || step === "recover") && targets.length > 1;
}

/** The run after an attempt at its step. It is the same object if nothing has changed. */
export function advance(run: Run, result: Result, { nowMs, isLate }: Moment): Run {
  if (result.type === "failed") return stop(run, result.reason, nowMs);
  if (result.type === "closed") {
    const names = run.targets.map(({ name }) => name).join(", ");
    return goOn(logged(run, `left out ${names}: ${result.reason}`, nowMs), [], nowMs);
  }
  if (result.type === "waiting") {
    if (isLate && run.step !== "await") return afterTimeout(run, result.reason, nowMs);
    return run.doing === result.reason ? run : { ...run, doing: result.reason };
  }
  // The cluster was off, or its clock has jumped. Nobody expects a reboot any more.
  if (isLate && leadsToReboot(run)) {
    const rebooted = run.step === "reboot" ? [...run.rebooted, presentName(run)] : run.rebooted;
    return stop({ ...run, rebooted }, `the turn of ${presentName(run)} has outlasted the timeout`, nowMs);
  }
  if (result.type === "done") return afterDone(run, result.layout, nowMs);
  if (run.step === "await") return withoutMachine(run, result.reason, nowMs);
  return goOn(logged(run, `left out ${presentName(run)}: ${result.reason}`, nowMs), run.targets.slice(1), nowMs);
}
