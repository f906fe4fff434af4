import { badRequest } from "../api/status.ts";
import { invalid } from "../api/field-error.ts";
import type { Json, KubeObject } from "../api/object.ts";
import { inStoredVersion } from "../kinds/conversion.ts";

/** A column of a table, as `kubectl get` shows it. */
export interface Column {
  readonly name: string;
  readonly type: string;
  readonly format: string;
  readonly description: string;
  /** 0 is always shown, 1 with `-o wide`. */
  readonly priority: number;
}

/** How objects of one kind become rows. Cells are read from the version that is stored. */
export interface Printer {
  readonly columns: readonly Column[];
  cells(object: KubeObject, nowMs: number): readonly unknown[];
}

export type IncludeObject = "None" | "Metadata" | "Object";

/** Parses `includeObject`. Throws a 400 for an unknown value. */
export function includeObject(query: URLSearchParams): IncludeObject {
  const value = query.get("includeObject") ?? "";
  if (value === "") return "Metadata";
  if (value === "None" || value === "Metadata" || value === "Object") return value;
  const { path, text } = invalid("includeObject", value, "must be 'Metadata', 'Object', 'None', or empty");
  throw badRequest(`Unable to convert to Table as requested: ${path}: ${text}`);
}

/** The metadata of an object alone. */
export function partialObject(object: KubeObject, version: string): Json {
  return { kind: "PartialObjectMetadata", apiVersion: `meta.k8s.io/${version}`, metadata: object.metadata };
}

export function tableRow(
  printer: Printer,
  object: KubeObject,
  options: { readonly include: IncludeObject; readonly version: string; readonly nowMs: number },
): Json {
  const carried =
    options.include === "None" ? null : options.include === "Object" ? object : partialObject(object, options.version);
  return { cells: printer.cells(inStoredVersion(object), options.nowMs), object: carried };
}

/** A table. `metadata`: that of the list, or of the one object. */
export function table(columns: readonly Column[], rows: readonly Json[], metadata: Json, version: string): Json {
  return { kind: "Table", apiVersion: `meta.k8s.io/${version}`, metadata, columnDefinitions: columns, rows };
}
