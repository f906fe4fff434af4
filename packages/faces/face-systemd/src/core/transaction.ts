import type { Relation } from "../unit-file/settings.ts";
import { CallError, systemdError } from "./errors.ts";
import type { UnitTable } from "./unit-table.ts";
import { isDown, isUp, type JobType, type Unit } from "./unit.ts";

export const jobModes: readonly string[] = [
  "replace",
  "fail",
  "replace-irreversibly",
  "isolate",
  "flush",
  "ignore-dependencies",
  "ignore-requirements",
  "triggering",
];

/** A job that a transaction may queue. */
interface Candidate {
  readonly unit: Unit;
  readonly type: JobType;
  /** The jobs that this one pulled in, and whether it cannot do without them. */
  readonly pulls: Map<Candidate, boolean>;
}

export function canReload(table: UnitTable, unit: Unit): boolean {
  return (
    unit.settings.ExecReload.length > 0 ||
    (unit.type !== "service" && table.related(unit, "PropagatesReloadTo").length > 0)
  );
}

export function areConflicting(a: JobType, b: JobType): boolean {
  return (a === "stop") !== (b === "stop");
}

/** The job that does the work of two that do not conflict. */
export function mergeTypes(unit: Unit, a: JobType, b: JobType): JobType {
  const order: JobType[] = isUp(unit.active) ? ["restart", "reload", "start"] : ["restart", "start", "reload"];
  return order.find((type) => type === a || type === b) ?? a;
}

/** The units whose jobs must finish before the job of `unit` runs. Stopping goes in reverse order, and before starting. */
export function blockersOf(table: UnitTable, unit: Unit, jobOf: (unit: Unit) => JobType | undefined): Unit[] {
  const stops = (one: Unit): boolean => jobOf(one) === "stop" || jobOf(one) === "restart";
  const earlier = stops(unit) ? [] : table.related(unit, "After").filter((other) => jobOf(other) !== undefined);
  return [...earlier, ...table.related(unit, "Before").filter(stops)];
}

function changesNothing({ unit, type }: Candidate): boolean {
  if (replacesJob(unit, type) || type === "restart" || type === "reload") return false;
  return type === "stop" ? isDown(unit.active) : isUp(unit.active);
}

function replacesJob({ state: { job } }: Unit, type: JobType): boolean {
  return job !== undefined && areConflicting(job.type, type);
}

/** Expands one requested job into the consistent set of jobs that its dependencies call for. Changes no unit. */
export class Transaction {
  readonly #table: UnitTable;
  readonly #mode: string;
  readonly #candidates = new Map<string, Candidate>();
  readonly #dropped = new Set<Candidate>();
  readonly #anchor: Candidate;

  constructor(table: UnitTable, unit: Unit, type: JobType, mode: string) {
    this.#table = table;
    this.#mode = mode;
    this.#anchor = this.#add(unit, type);
    if (mode === "triggering") this.#pull(this.#anchor, table.related(unit, "TriggeredBy"), "stop", true);
    if (mode !== "isolate") return;
    const wanted = this.#jobs();
    const others = table.all().filter((other) => !wanted.has(other) && !other.settings.IgnoreOnIsolate);
    this.#pull(this.#anchor, others, "stop", true);
  }

  /** The job for each unit, the requested one first. Throws `CallError` when there is no consistent set. */
  resolve(): Map<Unit, JobType> {
    const essential = this.#reachable(true);
    for (const one of this.#mode === "fail" ? this.#reachable() : []) {
      const isDisruptive = replacesJob(one.unit, one.type) || (one.type === "stop" && !isDown(one.unit.active));
      if (isDisruptive && !essential.has(one)) this.#drop(one);
    }
    this.#resolveConflicts(essential);
    for (let cycle = this.#findCycle(); cycle !== undefined; cycle = this.#findCycle()) {
      const victim = cycle.findLast(
        (unit) => ![...essential].some((one) => one.unit === unit) && this.#jobs().has(unit),
      );
      if (victim === undefined)
        throw systemdError("TransactionOrderIsCyclic", "Transaction order is cyclic. See system logs for details.");
      for (const one of this.#reachable()) if (one.unit === victim) this.#drop(one);
    }
    const jobs = this.#jobs(true);
    for (const [unit, type] of jobs) {
      const { job } = unit.state;
      if (!replacesJob(unit, type) || (this.#mode !== "fail" && job?.isIrreversible !== true)) continue;
      const cause = `${unit.name} has '${job?.type}' job queued, but '${type}' is included in transaction`;
      throw systemdError(
        "TransactionIsDestructive",
        `Transaction for ${this.#anchor.unit.name}/${this.#anchor.type} is destructive (${cause}).`,
      );
    }
    return jobs;
  }

  #add(unit: Unit, type: JobType): Candidate {
    const key = `${unit.name} ${type}`;
    const known = this.#candidates.get(key);
    if (known !== undefined) return known;
    const error = type === "stop" ? undefined : this.#table.load(unit.name).loadError;
    if (error !== undefined) throw error;
    if (type === "reload" && !canReload(this.#table, unit))
      throw systemdError("JobTypeNotApplicable", `Job type reload is not applicable for unit ${unit.name}.`);
    const candidate: Candidate = { unit, type, pulls: new Map() };
    this.#candidates.set(key, candidate);
    try {
      if (!this.#mode.startsWith("ignore-")) this.#pullDependencies(candidate);
    } catch (failure) {
      this.#candidates.delete(key);
      this.#drop(candidate);
      throw failure;
    }
    return candidate;
  }

  #pullDependencies(job: Candidate): void {
    const { unit, type } = job;
    const related = (...relations: Relation[]): Unit[] => this.#table.related(unit, ...relations);
    const running = (units: Unit[]): Unit[] => units.filter(({ active }) => isUp(active) || active === "activating");
    if (type === "start" || type === "restart") {
      this.#pull(job, related("Requires", "BindsTo"), "start", true);
      this.#pull(job, related("Wants", "Upholds"), "start", false);
      this.#pull(job, related("Requisite"), "verify-active", true);
      this.#pull(job, related("Conflicts"), "stop", true);
      this.#pull(job, related("ConflictedBy"), "stop", false);
    }
    if (type === "reload") this.#pull(job, running(related("PropagatesReloadTo")), "reload", false);
    if (type !== "stop" && type !== "restart") return;
    // The first replica stands for all of them, except when it restarts on its own.
    const isAlone = type === "restart" && (unit.state.sub === "auto-restart" || unit.state.pod?.phase === "evicted");
    const dependents = [
      ...related("RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf"),
      ...(isAlone ? [] : this.#table.replicas(unit)),
    ];
    this.#pull(
      job,
      type === "stop" ? [...dependents, ...related("PropagatesStopTo")] : running(dependents),
      type,
      true,
    );
  }

  #pull(by: Candidate, units: readonly Unit[], type: JobType, isRequired: boolean): void {
    for (const unit of units) {
      try {
        const pulled = this.#add(unit, type);
        by.pulls.set(pulled, isRequired || by.pulls.get(pulled) === true);
      } catch (error) {
        if (isRequired || !(error instanceof CallError)) throw error;
      }
    }
  }

  #reachable(onlyRequired = false): Set<Candidate> {
    const found = new Set([this.#anchor]);
    for (const { pulls } of found)
      for (const [next, isRequired] of pulls)
        if (!this.#dropped.has(next) && (isRequired || !onlyRequired)) found.add(next);
    return found;
  }

  /** Drops a job, and the jobs that cannot do without it. */
  #drop(job: Candidate): void {
    if (this.#dropped.has(job)) return;
    this.#dropped.add(job);
    for (const other of this.#candidates.values()) if (other.pulls.get(job) === true) this.#drop(other);
  }

  #resolveConflicts(essential: ReadonlySet<Candidate>): void {
    // Dependencies first, so that an error names the cause and not the unit that was asked for.
    for (const start of [...this.#reachable()].toReversed()) {
      const stop = this.#candidates.get(`${start.unit.name} stop`);
      if (stop === undefined || stop === start) continue;
      const live = this.#reachable();
      if (!live.has(stop) || !live.has(start)) continue;
      if (essential.has(stop) && essential.has(start)) {
        const message = `Transaction contains conflicting jobs 'stop' and '${start.type}' for ${start.unit.name}.`;
        throw systemdError(
          "TransactionJobsConflicting",
          `${message} Probably contradicting requirement dependencies configured.`,
        );
      }
      // Of two optional units, the one that declares the conflict is started.
      const isStopRequired = essential.has(stop) || [...live].some(({ pulls }) => pulls.get(stop) === true);
      this.#drop(isStopRequired && !essential.has(start) ? start : stop);
    }
  }

  #jobs(onlyEffective = false): Map<Unit, JobType> {
    const jobs = new Map<Unit, JobType>();
    for (const one of this.#reachable()) {
      if (onlyEffective && one !== this.#anchor && changesNothing(one)) continue;
      jobs.set(one.unit, mergeTypes(one.unit, one.type, jobs.get(one.unit) ?? one.type));
    }
    return jobs;
  }

  /** Units whose jobs, together with those already queued, would wait for each other. */
  #findCycle(): Unit[] | undefined {
    const jobs = this.#jobs(true);
    const cleared = new Set<Unit>();
    const visit = (units: readonly Unit[], path: readonly Unit[]): Unit[] | undefined => {
      for (const unit of units) {
        if (path.includes(unit)) return path.slice(path.indexOf(unit));
        if (cleared.has(unit)) continue;
        const cycle = visit(
          blockersOf(this.#table, unit, (one) => jobs.get(one) ?? one.state.job?.type),
          [...path, unit],
        );
        if (cycle !== undefined) return cycle;
        cleared.add(unit);
      }
      return undefined;
    };
    return visit([...jobs.keys()], []);
  }
}
