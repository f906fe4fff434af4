import type { FileSet } from "../unit-file/file-set.ts";
import type { Relation, Settings } from "../unit-file/settings.ts";
import { isTemplate, withInstance } from "../unit-file/unit-name.ts";
import { UnitTable } from "./unit-table.ts";
import type { Unit } from "./unit.ts";

const colocating: readonly Relation[] = [
  "Requires",
  "RequiredBy",
  "Requisite",
  "RequisiteOf",
  "Wants",
  "WantedBy",
  "BindsTo",
  "BoundBy",
  "PartOf",
  "ConsistsOf",
  "Upholds",
  "UpheldBy",
  "Before",
  "After",
];

/** Targets and timers live in the manager. They need a machine only to check their conditions. */
export function runsOnMachine({ type }: Unit): boolean {
  return type === "service" || type === "socket" || type === "path";
}

const parsedFiles = new WeakMap<FileSet, UnitTable>();

/** A copy of the table with every unit file loaded, so that a unit that has not started yet still ties its dependencies together. */
export function withAllFiles(table: UnitTable): UnitTable {
  const { files } = table;
  const parsed = parsedFiles.get(files) ?? new UnitTable(files);
  if (!parsedFiles.has(files)) for (const name of files.names()) if (!isTemplate(name)) parsed.load(name);
  parsedFiles.set(files, parsed);
  return new UnitTable(files, [...parsed.all(), ...table.all()]);
}

/** The units that must share a machine with this one, and the unit itself. Targets and timers do not tie units together. */
export function companionsOf(table: UnitTable, unit: Unit): Unit[] {
  const found = new Set([unit, table.get(unit.state.connection?.socket ?? "") ?? unit]);
  for (const next of found) {
    for (const other of table.related(next, ...colocating)) {
      const isSameReplica = other.source.replica?.index === unit.source.replica?.index;
      if (isSameReplica && runsOnMachine(other) && other.definition.loadState === "loaded") found.add(other);
    }
  }
  return [...found];
}

/** A socket or path unit runs as the user of its service, because shims trust only their own user. */
export function ownerOf(table: UnitTable, unit: Unit): Pick<Settings, "User" | "Group"> {
  const { Unit: triggered } = unit.settings;
  if (unit.type === "service" || triggered === "") return unit.settings;
  return (table.get(triggered) ?? table.copy().load(isTemplate(triggered) ? withInstance(triggered, "0") : triggered))
    .settings;
}

/** Separates the isolation from the rest of a fingerprint. */
const isolationMark = "\n";

/** Changes when the unit needs a new pod. */
export function podFingerprint(table: UnitTable, unit: Unit): string {
  const { User, Group } = ownerOf(table, unit);
  const { MemoryMax, CPUQuota, CPUWeight, TasksMax, Nodes, Zones, Singleton, Manager } = unit.settings;
  const base = [User, Group, MemoryMax, CPUQuota, CPUWeight, TasksMax, Nodes, Zones, Singleton, Manager].join("/");
  const { isolation, state } = unit;
  if (Object.keys(isolation).length === 0) return base;
  // A sandbox holds on to the files that it has opened, which may have been rotated or replaced since.
  const opensFiles = isolation.paths?.some(({ isOpening }) => isOpening === true) === true;
  return [base, JSON.stringify(isolation), opensFiles ? (state.invocationId ?? "") : ""].join(isolationMark);
}

/** True if the unit can start in the pod that it has. An automatic restart does not risk a move for a new sandbox. */
export function fitsPod({ state }: Unit, fingerprint: string): boolean {
  const relevant = (text: string): string | undefined =>
    state.isAutoRestarting === true ? text.split(isolationMark)[0] : text;
  return state.pod !== undefined && relevant(state.pod.fingerprint) === relevant(fingerprint);
}

/** Everything that a unit asks for in vain, as sentences for its status. */
export function notesOf({ type, state, isolation, notEnforced }: Unit): readonly string[] {
  const { switchesUser: _switches, ...sandbox } = isolation;
  const ofPod = state.pod?.fingerprint.split(isolationMark)[1] ?? "{}";
  const isOutdated =
    type === "service" &&
    state.pod !== undefined &&
    Object.keys(sandbox).length > 0 &&
    ofPod !== JSON.stringify(isolation);
  return [
    ...(notEnforced.length === 0 ? [] : [`not enforced: ${notEnforced.join(", ")}`]),
    ...(state.notes ?? []),
    ...(isOutdated ? ["not enforced until the unit is restarted: its sandbox"] : []),
  ];
}
