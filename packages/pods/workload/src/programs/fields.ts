/** Reads stored objects, in which any field may be missing or of another type. */
import { isRecord } from "@revoada/utils";
import type { Labels } from "./rows.ts";

const maxTextLength = 2000;
/** One user's objects must not make everybody's page too large to load. */
export const maxListLength = 100;
/** The limits of Kubernetes, which the catalog does not enforce. */
const maxLabelKeyLength = 317;
const maxLabelLength = 63;

/** The value at a path of fields. */
export function at(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce((parent, name) => (isRecord(parent) ? parent[name] : undefined), value);
}

/** Empty unless it is a text. */
export function textAt(value: unknown, ...path: readonly string[]): string {
  const found = at(value, ...path);
  return typeof found === "string" ? found.slice(0, maxTextLength) : "";
}

/** Undefined unless it is a number. */
export function numberAt(value: unknown, ...path: readonly string[]): number | undefined {
  const found = at(value, ...path);
  return typeof found === "number" ? found : undefined;
}

/** Empty unless it is a list. */
export function listAt(value: unknown, ...path: readonly string[]): readonly unknown[] {
  const found = at(value, ...path);
  return Array.isArray(found) ? found : [];
}

export function entriesAt(value: unknown, ...path: readonly string[]): readonly (readonly [string, unknown])[] {
  const found = at(value, ...path);
  return isRecord(found) ? Object.entries(found) : [];
}

export function sumOf(values: readonly unknown[], field: string): number {
  return values.reduce<number>((sum, value) => sum + (numberAt(value, field) ?? 0), 0);
}

/** An object's labels, within the limits of Kubernetes. */
export function labelsOf(object: unknown): Labels {
  const labels = entriesAt(object, "metadata", "labels").slice(0, maxListLength);
  return Object.fromEntries(
    labels.map(([key, value]) => [key.slice(0, maxLabelKeyLength), textAt(value).slice(0, maxLabelLength)]),
  );
}

/** The condition of a type, if it has this status. */
export function conditionIn(object: unknown, type: string, status: "True" | "False"): unknown {
  return listAt(object, "status", "conditions").find((one) => at(one, "type") === type && at(one, "status") === status);
}

/** The object's controller; empty names if it has none. */
export function ownerOf(object: unknown): { readonly kind: string; readonly name: string } {
  const owner = listAt(object, "metadata", "ownerReferences").find((one) => at(one, "controller") === true);
  return { kind: textAt(owner, "kind"), name: textAt(owner, "name") };
}
