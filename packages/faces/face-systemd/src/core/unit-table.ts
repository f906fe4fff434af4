import { type FileSet, standardTargets, type UnitSource } from "../unit-file/file-set.ts";
import { type Dependency, inverseRelations, type Relation } from "../unit-file/settings.ts";
import { isTemplate, isUnitName, replicaName } from "../unit-file/unit-name.ts";
import { busError, systemdError } from "./errors.ts";
import { Unit } from "./unit.ts";

/** Bounds templates that want ever new instances of themselves. */
const maxUnits = 4096;
/** Each instance is parsed from its own copy of the template. */
const maxSourceLength = 8 * 1024 * 1024;
const pulling = new Set<Relation>(["Requires", "Requisite", "Wants", "BindsTo", "Upholds"]);

export function checkUnitName(name: string): void {
  if (!isUnitName(name)) throw busError("InvalidArgs", `Unit name ${name} is not valid.`);
  if (isTemplate(name)) throw busError("InvalidArgs", `Unit name ${name} is missing the instance name.`);
}

/** The loaded units and the dependencies between them. */
export class UnitTable {
  files: FileSet;
  readonly #units: Map<string, Unit>;
  #edges: Map<string, Set<Unit>> | undefined;

  constructor(files: FileSet, units: Iterable<Unit> = []) {
    this.files = files;
    this.#units = new Map([...units].map((unit) => [unit.name, unit]));
  }

  all(): Unit[] {
    return [...this.#units.values()];
  }

  /** A table into which units can be loaded without changing this one. */
  copy(): UnitTable {
    return new UnitTable(this.files, this.#units.values());
  }

  get(name: string): Unit | undefined {
    return this.#units.get(name) ?? this.#units.get(this.files.canonicalName(name));
  }

  require(name: string): Unit {
    const unit = this.get(name);
    if (unit === undefined) throw systemdError("NoSuchUnit", `Unit ${name} not loaded.`);
    return unit;
  }

  /** Loads a unit and everything that it names. A unit without a file loads as `not-found`. */
  load(name: string): Unit {
    checkUnitName(name);
    const unit = this.get(name);
    const hasAppeared = unit?.source.files.length === 0 && this.files.find(name) !== undefined;
    if (unit !== undefined && !hasAppeared) return unit;
    const canonical = this.files.canonicalName(name);
    return this.define(canonical, this.files.source(canonical));
  }

  /** Sets the source of a unit, keeping its state. */
  define(name: string, source: UnitSource): Unit {
    const unit = this.#units.get(name) ?? new Unit(name, source);
    unit.redefine(source);
    this.#units.set(name, unit);
    this.#edges = undefined;
    const queue = [unit];
    let length = this.all().reduce((sum, one) => sum + sourceLength(one), 0);
    for (const next of queue) {
      for (const dependency of this.dependencies(next)) {
        if (this.#units.size >= maxUnits || length > maxSourceLength) return unit;
        if (this.get(dependency.name) !== undefined) continue;
        const canonical = this.files.canonicalName(dependency.name);
        const loaded = new Unit(canonical, this.files.source(canonical));
        this.#units.set(canonical, loaded);
        queue.push(loaded);
        length += sourceLength(loaded);
      }
    }
    return unit;
  }

  /** The source that the unit would have after a reload. */
  currentSource(unit: Unit): UnitSource {
    return this.files.source(unit.name, unit.isTransient ? unit.source.files[0] : undefined);
  }

  /** What the unit declares. A replica depends on the same replica of other units, where they have one. */
  dependencies({ name, settings, source }: Unit): Dependency[] {
    const declared = [...settings.dependencies, ...source.links];
    const { replica } = source;
    if (replica === undefined) {
      const others = Array.from({ length: settings.Replicas - 1 }, (_, index) => replicaName(name, index + 2));
      return [...declared, ...others.map((other): Dependency => ({ relation: "Wants", name: other }))];
    }
    return [
      ...declared.map((one) => ({ ...one, name: this.files.replicaOf(one.name, replica.index) ?? one.name })),
      { relation: "ReloadPropagatedFrom", name: replica.of },
    ];
  }

  related(unit: Unit, ...relations: readonly Relation[]): Unit[] {
    const edges = (this.#edges ??= this.#index());
    return [...new Set(relations.flatMap((relation) => [...(edges.get(`${unit.name} ${relation}`) ?? [])]))];
  }

  replicas(unit: Unit): Unit[] {
    return this.related(unit, "PropagatesReloadTo").filter(({ source }) => source.replica?.of === unit.name);
  }

  /** Unloads the units that are inactive and that nothing refers to. */
  collect(): void {
    const kept = new Set(this.all().filter(isInUse));
    for (const unit of kept) for (const { name } of this.dependencies(unit)) kept.add(this.get(name) ?? unit);
    if (kept.size === this.#units.size) return;
    for (const unit of this.all()) if (!kept.has(unit)) this.#units.delete(unit.name);
    this.#edges = undefined;
  }

  #index(): Map<string, Set<Unit>> {
    const edges = new Map<string, Set<Unit>>();
    const add = (key: string, unit: Unit): void => void edges.set(key, (edges.get(key) ?? new Set<Unit>()).add(unit));
    const link = (from: Unit, relation: Dependency["relation"], to: Unit): void => {
      add(`${from.name} ${relation}`, to);
      add(`${to.name} ${inverseRelations[relation]}`, from);
    };
    const pulledByTargets: [Unit, Unit][] = [];
    for (const unit of this.#units.values()) {
      for (const { relation, name } of this.dependencies(unit)) {
        const other = this.get(name);
        if (other === undefined || other === unit) continue;
        link(unit, relation, other);
        if (unit.type === "target" && pulling.has(relation)) pulledByTargets.push([unit, other]);
      }
    }
    // systemd.target(5): a target is ordered after what it pulls in, unless the opposite order is declared.
    for (const [target, other] of pulledByTargets) {
      const hasDefaults = target.settings.DefaultDependencies && other.settings.DefaultDependencies;
      if (
        hasDefaults &&
        other.definition.loadState === "loaded" &&
        edges.get(`${target.name} Before`)?.has(other) !== true
      )
        link(target, "After", other);
    }
    return edges;
  }
}

function sourceLength({ source }: Unit): number {
  return source.files.reduce((sum, { text }) => sum + text.length, 0);
}

function isInUse({ name, state, active, settings }: Unit): boolean {
  if (state.job !== undefined || state.pod !== undefined || state.refs.length > 0) return true;
  if (standardTargets.includes(name)) return name === "default.target" || name === "basic.target";
  return active === "failed" ? settings.CollectMode === "inactive" : active !== "inactive";
}
