import { ifBrief } from "@revoada/format/internal";
import { stringifyJson } from "@revoada/utils";
import type { CustomKind, PrinterColumn } from "../kinds/kind.ts";
import { isNumeric, type KubeObject } from "../api/object.ts";
import { since } from "./format.ts";
import { parseJsonPath, readJsonPath } from "./json-path.ts";
import type { Column, Printer } from "./table.ts";

const nameColumn: Column = { name: "Name", type: "string", format: "name", description: "", priority: 0 };
const ageColumn: PrinterColumn = { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" };

function cellOf(type: string, value: unknown, nowMs: number): unknown {
  if (value === undefined || value === null) return null;
  switch (type) {
    case "integer":
      if (typeof value === "bigint") return value;
      return typeof value === "number" ? Math.trunc(value) : null;
    case "number":
      return isNumeric(value) ? value : null;
    case "boolean":
      return typeof value === "boolean" ? value : null;
    case "date":
      return typeof value !== "string" ? null : Number.isNaN(Date.parse(value)) ? "<invalid>" : since(value, nowMs);
    default:
      return typeof value === "string" ? value : stringifyJson(value);
  }
}

/** Prints a definition's additional columns, or the age if it has none. */
export function customPrinter({ columns }: Pick<CustomKind, "columns">): Printer {
  const own = (columns.length === 0 ? [ageColumn] : columns).map((column) => ({
    column,
    path: parseJsonPath(column.jsonPath),
  }));
  return {
    columns: [
      nameColumn,
      ...own.map(({ column }) => ({
        name: column.name,
        type: column.type,
        format: column.format ?? "",
        description: column.description ?? "",
        priority: column.priority ?? 0,
      })),
    ],
    cells: (object: KubeObject, nowMs) => [
      object.metadata.name,
      // Each `..` multiplies the work. The object must still be listed, so its cells stay empty.
      ...(ifBrief(() =>
        own.map(({ column, path }) => cellOf(column.type, path && readJsonPath(object, path)[0], nowMs)),
      ) ?? own.map(() => null)),
    ],
  };
}
