import { InvariantViolation } from "../violation.ts";
import type { Trace } from "../trace.ts";
import type { WorkloadTotals } from "./totals.ts";

/** Identifies a running program. */
export interface ProgramFacts {
  readonly machine: string;
  /** The pod's name. */
  readonly pod: string;
  readonly uid: string;
  /** A unique id of the run. */
  readonly run: string;
}

/** These pods may run side by side. */
const plainPods = /^(web|tick|app)-/;

/** A singleton is identified by its pod name in a StatefulSet, and otherwise by its Deployment. */
function identityOf(pod: string): string {
  return pod.startsWith("db-") ? pod : (pod.split("-")[0] as string);
}

/** Checks that no singleton ever runs twice, and counts the restarts that gained nothing. */
export class Monitor {
  readonly #trace: Trace;
  readonly #totals: WorkloadTotals;
  readonly #nowMs: () => number;
  readonly #isFrozen: (machine: string) => boolean;
  readonly #running = new Map<string, ProgramFacts>();
  /** The paused runs, and whether their program has started elsewhere since. They do not count as running. */
  readonly #paused = new Map<string, { readonly facts: ProgramFacts; isReplaced: boolean }>();
  /** Machines that ran each program so far. */
  readonly #homes = new Map<string, string>();
  /** The uids of pods that were stopped at their session's deadline. */
  readonly #expired = new Set<string>();
  /** The runs that an operator lets others replace, although they may go on. */
  readonly #abandoned = new Set<string>();
  /** Those of them that have been replaced, and still run. They do not count as running. */
  readonly #superseded = new Map<string, ProgramFacts>();
  /** True while no program may start or end. */
  isSteady = false;
  /** The name of a pod that may neither start, pause nor end. */
  steadyPod: string | undefined;
  /** The first violated invariant. */
  violation: InvariantViolation | undefined;

  constructor(options: {
    readonly trace: Trace;
    readonly totals: WorkloadTotals;
    readonly nowMs: () => number;
    /** True while a machine is paused. Its programs do not count as running. */
    readonly isFrozen: (machine: string) => boolean;
  }) {
    this.#trace = options.trace;
    this.#totals = options.totals;
    this.#nowMs = options.nowMs;
    this.#isFrozen = options.isFrozen;
  }

  started({ machine, pod, uid, run }: ProgramFacts): void {
    this.#requireSteady(pod, `started on ${machine}`);
    for (const [key, one] of this.#running) {
      if (!this.#abandoned.has(key) || one.machine === machine || identityOf(one.pod) !== identityOf(pod)) continue;
      this.#running.delete(key);
      this.#superseded.set(key, one);
    }
    // It was stopped for a replacement that never came.
    if (this.#expired.delete(uid)) this.#totals.needlessRestarts += 1;
    this.#trace.record(this.#nowMs(), machine, `starts ${pod}`);
    this.#running.set(`${machine} ${run}`, { machine, pod, uid, run });
    const identity = identityOf(pod);
    const before = this.#homes.get(identity);
    if (before !== undefined && before !== machine) this.#totals.moves += 1;
    this.#homes.set(identity, machine);
    this.#totals.starts += 1;
    for (const one of this.#paused.values()) one.isReplaced ||= identityOf(one.facts.pod) === identity;
    this.check();
  }

  paused(facts: ProgramFacts): void {
    const { machine, pod, run } = facts;
    this.#requireSteady(pod, `was paused on ${machine}`);
    const isSuperseded = this.#superseded.delete(`${machine} ${run}`);
    this.#trace.record(this.#nowMs(), machine, `pauses ${pod}`);
    // A machine that was frozen as a whole pauses its programs late. An earlier run on such a machine is no replacement.
    const later = [...this.#running.values()].slice([...this.#running.keys()].indexOf(`${machine} ${run}`) + 1);
    this.#running.delete(`${machine} ${run}`);
    const isReplaced = isSuperseded || later.some((other) => identityOf(other.pod) === identityOf(pod));
    this.#paused.set(`${machine} ${run}`, { facts, isReplaced });
  }

  resumed(facts: ProgramFacts): void {
    const { machine, pod, run } = facts;
    this.#trace.record(this.#nowMs(), machine, `resumes ${pod}`);
    if (this.#paused.get(`${machine} ${run}`)?.isReplaced === true)
      this.fail("never-twice", `${pod} resumed on ${machine}, although another had taken its place`);
    this.#paused.delete(`${machine} ${run}`);
    this.#running.set(`${machine} ${run}`, facts);
    this.#totals.resumed += 1;
    this.check();
  }

  ended({ machine, pod, uid, run }: ProgramFacts, isByDeadline = false): void {
    this.#requireSteady(pod, `ended on ${machine}`);
    this.#superseded.delete(`${machine} ${run}`);
    if (isByDeadline) this.#expired.add(uid);
    this.#trace.record(this.#nowMs(), machine, `ended ${pod}${isByDeadline ? " at the session's deadline" : ""}`);
    if (isByDeadline) this.#totals.deadlines += 1;
    if (this.#paused.delete(`${machine} ${run}`)) this.#totals.killedPaused += 1;
    this.#running.delete(`${machine} ${run}`);
  }

  /** Everything on a machine has ended at once. */
  lost(machine: string): void {
    for (const runs of [this.#running, this.#superseded])
      for (const [key, one] of runs) if (one.machine === machine) runs.delete(key);
    for (const [key, { facts }] of this.#paused) if (facts.machine === machine) this.#paused.delete(key);
  }

  /** An operator has consented to the replacement of a pod that may still run. */
  abandon(pod: string, machine: string): void {
    for (const [key, one] of this.#running) if (one.pod === pod && one.machine === machine) this.#abandoned.add(key);
  }

  /** The machines on which an abandoned pod runs beside its replacement. */
  supersededOn(): readonly string[] {
    return Array.from(this.#superseded.values(), ({ machine }) => machine);
  }

  /** Records the first violation. It is not thrown, because the code under test would catch it. */
  fail(invariant: string, message: string): void {
    this.violation ??= new InvariantViolation(invariant, message);
  }

  /** Names of the pods that run on these machines, sorted. */
  pods(machines: readonly string[]): readonly string[] {
    const running = [...this.#running.values()].filter(({ machine }) => machines.includes(machine));
    return running.map(({ pod }) => pod).toSorted();
  }

  pausedPods(): readonly string[] {
    return [...this.#paused.values()].map(({ facts }) => facts.pod);
  }

  /** Checks for duplicate singletons. */
  check(): void {
    const seen = new Map<string, ProgramFacts>();
    for (const one of this.#running.values()) {
      if (this.#isFrozen(one.machine)) continue;
      const identity = identityOf(one.pod);
      const other = seen.get(identity);
      seen.set(identity, one);
      if (other === undefined) continue;
      if (plainPods.test(one.pod)) continue;
      const places = `${other.machine} (${other.pod}) and ${one.machine} (${one.pod})`;
      this.fail("never-twice", `${identity} runs on ${places}`);
    }
  }

  #requireSteady(pod: string, event: string): void {
    if (this.isSteady) this.fail("left-alone", `${pod} ${event} after a short fault`);
    if (pod === this.steadyPod) this.fail("runs-on", `${pod} ${event}, although nothing could replace it`);
  }
}
