/**
 * Turns supervisord configuration files and Procfiles into catalog objects, for `revoada apply` and `revoada delete`.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import { basename } from "node:path";
import type { CatalogObject, ListedKind as FaceKind, ObjectValue, ResourceRef, ResourceReview } from "@revoada/fabric";
import { unknownFieldsError } from "@revoada/workload/internal/controller";
import { type Environment, groupsOfConfig, unknownPartsOfConfig } from "./config/config-file.ts";
import { groupNames, groupsOfProcfile } from "./config/procfile.ts";
import { warningsOfGroup } from "./config/warnings.ts";
import { apiGroup, fullName, type Process, type Program, programOf, storedGroup } from "./objects.ts";
import { currentState } from "./process/state.ts";

export type { Environment } from "./config/config-file.ts";
export type { Program } from "./objects.ts";

/** One Program for each process group of the file. `env` has the values of `%(ENV_X)s`. Throws `FORMAT_INVALID`. */
export function objectsOfFile(path: string, text: string, env: Environment = {}): Program[] {
  return (isProcfile(path) ? groupsOfProcfile(path, text) : groupsOfConfig(path, text, env)).map(programOf);
}

function isProcfile(path: string): boolean {
  return /^Procfile(?:\.|$)/i.test(basename(path));
}

/** Describes what a file has, and its Programs lack. */
export function unknownPartsOfFile(path: string, text: string, env: Environment = {}): string[] {
  return isProcfile(path) ? [] : unknownPartsOfConfig(path, text, env);
}

/** The Program of a Procfile under each name that it can take, shortest first. */
export function namingsOf({ spec }: Program): Program[] {
  return groupNames(spec.processes[0]?.["directory"] ?? "").map((name) => programOf({ ...spec, name }));
}

/** Describes the options of a Program that have no effect. */
export function warningsOf(program: Program): string[] {
  return warningsOfGroup(program.spec);
}

/** Why the controller will refuse a Program that was written by hand, or what in it would have no effect. */
export function reviewProgram(ref: ResourceRef, value: ObjectValue): ResourceReview {
  const group = storedGroup({ ref, value } as CatalogObject);
  const fault = typeof group === "string" ? group : warningsOfGroup(group).join("; ");
  const error = unknownFieldsError(value, ["name", "priority", "processes"]) ?? fault;
  return { ...(error !== "" && { error }), warnings: [] };
}

/** How `revoada get` lists a kind. */
interface ListedKind extends FaceKind {
  readonly columns: readonly { readonly name: string; cell(object: object): string }[];
}

const common = { group: apiGroup, shortNames: [], isNamespaced: false };

/** The kinds of this face. */
export const kinds: readonly ListedKind[] = [
  {
    ...common,
    kind: "Program",
    plural: "programs",
    columns: [
      { name: "Processes", cell: ({ spec }: Partial<Program>) => String(spec?.processes?.length ?? 0) },
      { name: "Error", cell: ({ status }: Program) => status?.error ?? "" },
    ],
  },
  {
    ...common,
    kind: "Process",
    plural: "processes",
    columns: [
      { name: "Process", cell: ({ spec }: Partial<Process>) => (spec ? fullName(spec.group, spec.name) : "") },
      {
        name: "State",
        cell: ({ spec, status }: Partial<Process>) => (spec && status ? currentState(spec, status) : ""),
      },
      { name: "Node", cell: ({ status }: Partial<Process>) => status?.placement?.node ?? "" },
      { name: "Pod", cell: ({ status }: Partial<Process>) => status?.placement?.pod ?? "" },
      { name: "Message", cell: ({ status }: Partial<Process>) => status?.waiting ?? status?.report.spawnError ?? "" },
    ],
  },
];
