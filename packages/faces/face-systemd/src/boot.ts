/**
 * Turns the unit files in a node's own directory into static pods, which run without a quorum.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import { workerAnnotation } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { graceSecondsOf } from "./controller/pods.ts";
import { runsOnMachine, withAllFiles } from "./core/placement.ts";
import { UnitTable } from "./core/unit-table.ts";
import type { Unit } from "./core/unit.ts";
import { warningsOfFile } from "./files.ts";
import { bootAnnotation, type BootPlan, unitLabel } from "./names.ts";
import { shimCommand } from "./shim/scripts.ts";
import { FileSet } from "./unit-file/file-set.ts";
import { inverseRelations, type Relation } from "./unit-file/settings.ts";
import { isTemplate, withInstance } from "./unit-file/unit-name.ts";

const relations = Object.entries(inverseRelations).flat() as Relation[];

function podOf(table: UnitTable, members: readonly Unit[]): Pod {
  const templates = members.flatMap(({ settings }) =>
    isTemplate(settings.Unit) ? table.files.source(withInstance(settings.Unit, "0")) : [],
  );
  const files = [...members.map(({ source }) => source), ...templates].flatMap((source) => source.files);
  const isStartedByOthers = (unit: Unit): boolean =>
    table.related(unit, "TriggeredBy", "OnFailureOf", "OnSuccessOf").length > 0;
  const start = members
    .filter((unit) => table.files.names().includes(unit.name) && !isStartedByOthers(unit))
    .map(({ name }) => name);
  const plan: BootPlan = { files: Object.fromEntries(files.map(({ path, text }) => [path, { text }])), start };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: unitLabel(members[0]?.name ?? ""),
      annotations: { [workerAnnotation]: "systemd", [bootAnnotation]: JSON.stringify(plan) },
    },
    spec: {
      terminationGracePeriodSeconds: Math.max(...members.map(graceSecondsOf)),
      containers: members.filter(runsOnMachine).map(({ name }) => ({ name: unitLabel(name), command: shimCommand })),
    },
  };
}

/** One pod for each set of units that name each other. Paths are relative, such as `web.service.d/port.conf`. */
export function podsOfUnitFiles(files: readonly { readonly path: string; readonly text: string }[]): {
  pods: Pod[];
  warnings: string[];
} {
  const sorted = files.toSorted((a, b) => (a.path < b.path ? -1 : 1));
  const table = withAllFiles(new UnitTable(new FileSet(sorted.map(({ path, text }) => [`lib/${path}`, { text }]))));
  const left = new Set(
    table
      .all()
      .filter(({ source, loadError }) => source.files[0]?.path.startsWith("lib/") === true && loadError === undefined),
  );
  const pods: Pod[] = [];
  for (const first of left) {
    const members = [first];
    left.delete(first);
    for (const member of members)
      members.push(...table.related(member, ...relations).filter((other) => left.delete(other)));
    if (members.some(runsOnMachine)) pods.push(podOf(table, members));
  }
  const warnings = sorted.flatMap(({ path, text }) => {
    try {
      return warningsOfFile(path, text);
    } catch (error) {
      return (error as Error).message;
    }
  });
  return { pods, warnings };
}
