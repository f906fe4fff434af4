import { doubleOf, integerOf, spend } from "@revoada/format";
import type { KubernetesObject, OwnerReference } from "@revoada/workload/objects";

/** A JSON object. Objects from the store are shared: copy one before changing it. */
export type Json = { [key: string]: unknown };

/** The part of `metadata` that this package reads. */
export interface ObjectMeta {
  name?: string;
  generateName?: string;
  namespace?: string;
  uid?: string;
  resourceVersion?: string;
  generation?: number;
  creationTimestamp?: string | null;
  deletionTimestamp?: string;
  deletionGracePeriodSeconds?: number | bigint;
  labels?: Record<string, string>;
  annotations?: Record<string, string>;
  finalizers?: string[];
  ownerReferences?: OwnerReference[];
  managedFields?: unknown[];
  selfLink?: string;
}

export interface KubeObject extends Json {
  apiVersion?: string;
  kind?: string;
  metadata: ObjectMeta;
}

/** Views an object that has passed its schema as a type of `@revoada/workload`. */
export function typed<Type extends KubernetesObject = KubernetesObject>(object: KubeObject): Type {
  return object as unknown as Type;
}

/** The inverse of {@link typed}. */
export function untyped(object: KubernetesObject): KubeObject {
  return object as unknown as KubeObject;
}

/** True for maps, not for lists, null or bytes. */
export function isMap(value: unknown): value is Json {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);
}

/** True for a JSON number. One that is whole and beyond 2^53 - 1 is a `bigint` if an int64 can hold it. */
export function isNumeric(value: unknown): value is number | bigint {
  return typeof value === "number" || typeof value === "bigint";
}

/** The value at a path; undefined if any step is missing. */
export function at(value: unknown, ...path: readonly (string | number)[]): unknown {
  spend(1);
  let current = value;
  for (const key of path) {
    if (typeof current !== "object" || current === null) return undefined;
    current = (current as Json)[key];
  }
  return current;
}

/** The map at a path, or an empty one. */
export function mapAt(value: unknown, ...path: readonly (string | number)[]): Json {
  const found = at(value, ...path);
  return isMap(found) ? found : {};
}

/** The list at a path, or an empty one. */
export function listAt(value: unknown, ...path: readonly (string | number)[]): readonly unknown[] {
  const found = at(value, ...path);
  return Array.isArray(found) ? found : [];
}

/** The string at a path, or an empty one. */
export function textAt(value: unknown, ...path: readonly (string | number)[]): string {
  const found = at(value, ...path);
  return typeof found === "string" ? found : "";
}

/** Converts a scalar to a string; returns `otherwise` for other values. */
export function scalarText(value: unknown, otherwise = ""): string {
  return typeof value === "string" || isNumeric(value) || typeof value === "boolean" ? String(value) : otherwise;
}

/** The number at a path, or `otherwise`. Rounds beyond 2^53. */
export function numberAt(value: unknown, path: readonly (string | number)[], otherwise = 0): number {
  const found = at(value, ...path);
  return isNumeric(found) ? Number(found) : otherwise;
}

/** A deep copy without undefined fields. */
export function copy<Value>(value: Value): Value {
  spend(1);
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map((item) => copy(item as unknown)) as Value;
  const result: Json = {};
  for (const key of Object.keys(value)) {
    const item = (value as Json)[key];
    // Assigning `__proto__` would create inherited fields that validation sees and storage drops.
    if (item !== undefined && key !== "__proto__") result[key] = copy(item);
  }
  return result as Value;
}

/** Deep equality of JSON values. Ignores key order and undefined fields. */
export function equal(one: unknown, other: unknown): boolean {
  spend(1);
  if (one === other) return true;
  if (typeof one !== "object" || typeof other !== "object" || one === null || other === null) return false;
  if (Array.isArray(one) !== Array.isArray(other)) return false;
  const left = one as Json;
  const right = other as Json;
  const keysOf = (map: Json): readonly string[] => Object.keys(map).filter((key) => map[key] !== undefined);
  const keys = keysOf(left);
  const otherCount = keysOf(right).length;
  spend(keys.length + otherCount);
  return keys.length === otherCount && keys.every((key) => equal(left[key], right[key]));
}

/** A text that is the same for exactly the values that are {@link equal}, to index them by. */
export function equalityKey(value: unknown): string {
  spend(4);
  if (Array.isArray(value)) return `[${value.map(equalityKey).join()}]`;
  if (!isMap(value)) return typeof value === "string" ? JSON.stringify(value) : String(value);
  const names = Object.keys(value).filter((name) => value[name] !== undefined);
  return `{${names
    .toSorted()
    .map((name) => `${JSON.stringify(name)}:${equalityKey(value[name])}`)
    .join()}}`;
}

/** A copy with the keys of all maps in order, as Go writes them. */
export function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (!isMap(value)) return value;
  return Object.fromEntries(
    Object.keys(value)
      .toSorted()
      .map((key) => [key, sorted(value[key])]),
  );
}

/** Converts a YAML or CEL value, which may hold Maps and small integers as `bigint`, to JSON. */
export function jsonValue(value: unknown): unknown {
  spend(2);
  if (typeof value === "bigint") return integerOf(value) ?? Number(value);
  if (typeof value === "number") return doubleOf(value);
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(jsonValue);
  const entries = value instanceof Map ? [...(value as Map<string, unknown>)] : Object.entries(value);
  return Object.fromEntries(entries.map(([key, item]) => [key, jsonValue(item)]));
}
