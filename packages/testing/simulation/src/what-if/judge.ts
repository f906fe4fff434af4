/** Compares a prediction with the processes that run after the loss. It reads no object of the cluster. */
import type { Prediction } from "@revoada/what-if";
import type { Program } from "./programs.ts";

/** A running copy of a program. */
export interface Instance {
  readonly program: string;
  readonly machine: string;
  /** Tells it from other copies on its machine. */
  readonly id: string;
}

/** What has become of a cluster. */
export interface Aftermath {
  /** The programs that lack a copy, and `quorum` or an address if they are gone. */
  readonly down: readonly string[];
  /** The copies that were started after the loss and kept running. */
  readonly started: readonly (Instance & { readonly afterMs: number })[];
}

export interface Verdict {
  /** Stayed down as predicted. */
  readonly foreseen: readonly string[];
  /** Predicted to stay down, and did not. */
  readonly falseAlarms: readonly string[];
  /** Stayed down without a warning. */
  readonly missed: readonly string[];
  /** Stayed down in place of another program that competed for the same room, which counts as a false alarm. */
  readonly swapped: readonly string[];
}

export interface Watch {
  readonly programs: readonly Program[];
  readonly before: readonly Instance[];
  readonly prediction: Prediction;
  /** For how long a program that is predicted to stay down gets the chance to come back. */
  readonly confirmMs: number;
  /** Waits a moment. Resolves with the time since the loss, and with what runs then. */
  readonly next: () => Promise<{ readonly afterMs: number; readonly running: readonly Instance[] }>;
}

/** Longer than a singleton outlasts its session, or a pod a shortage of memory. */
const steadyMs = 10_000;
/** Longer than any wait of a failover. */
const limitMs = 240_000;

/** The name in an id such as `program/pod/default/app-1-0`. */
export function subjectOf({ id }: { readonly id: string }): string {
  if (id === "quorum/paths") return "quorum";
  return /\/(app-\d+|vault)[^/]*$/.exec(id)?.[1] ?? id;
}

export function judge({ outages }: Pick<Prediction, "outages">, down: readonly string[]): Verdict {
  // A volume is judged by its program.
  const warnings = outages.filter(({ kind }) => kind !== "volume");
  const warned = [...new Set(outages.map(subjectOf))];
  const unwarned = down.filter((name) => !warnings.some((one) => subjectOf(one) === name));
  const rivals = warnings.filter(
    (one) => ["unschedulable", "preempted", "memory"].includes(one.reason) && !down.includes(subjectOf(one)),
  );
  const swapped = unwarned.filter((name) => name !== "quorum").slice(0, rivals.length);
  return {
    foreseen: warned.filter((name) => down.includes(name)),
    falseAlarms: warned.filter((name) => !down.includes(name)),
    missed: unwarned.filter((name) => !swapped.includes(name)),
    swapped,
  };
}

/** Watches until each program is back, or has had its time. A copy counts once it has run for ten seconds. */
export async function watchPrograms({ programs, before, prediction, confirmMs, next }: Watch): Promise<Aftermath> {
  const keyOf = ({ machine, id }: Instance): string => `${machine} ${id}`;
  const count = (all: readonly Instance[], name: string): number =>
    all.filter(({ program }) => program === name).length;
  const spared = before.filter(({ machine }) => !prediction.lost.includes(machine));
  // The pods of a DaemonSet end with their machine, but one must remain.
  const wanted = ({ name, kind }: Program): number =>
    kind === "DaemonSet" ? Math.max(count(spared, name), Math.min(1, count(before, name))) : count(before, name);
  let seen = new Map(spared.map((one) => [keyOf(one), { ...one, afterMs: 0 }]));
  for (;;) {
    const { afterMs, running } = await next();
    seen = new Map(running.map((one) => [keyOf(one), seen.get(keyOf(one)) ?? { ...one, afterMs }]));
    const steady = [...seen.values()].filter((one) => afterMs - one.afterMs >= steadyMs);
    if (afterMs < limitMs && (afterMs < steadyMs || steady.length < seen.size)) continue;
    const down = programs.filter((one) => count(steady, one.name) < wanted(one)).map(({ name }) => name);
    const { missed, swapped, falseAlarms } = judge(prediction, down);
    const isSettled = down.length === 0 && falseAlarms.every((name) => name === "quorum");
    if (isSettled || afterMs >= (missed.length + swapped.length === 0 ? confirmMs : limitMs))
      return { down, started: steady.filter((one) => one.afterMs > 0) };
  }
}
