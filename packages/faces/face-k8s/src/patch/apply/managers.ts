import { isMap, type Json } from "../../api/object.ts";
import { FieldSet } from "./field-set.ts";

/** The manager, time and subresource of a write. */
export interface FieldManager {
  readonly name: string;
  /** The version in which the fields are named: `apps/v1`. */
  readonly apiVersion: string;
  /** Empty for the object itself. */
  readonly subresource: string;
  /** RFC 3339 in whole seconds. */
  readonly time: string;
}

/** How a manager came to own its fields. */
export type Operation = "Apply" | "Update";

/** An entry of `metadata.managedFields`. */
export interface Ownership {
  readonly manager: string;
  readonly operation: Operation;
  readonly apiVersion: string;
  readonly subresource: string;
  readonly time: string | undefined;
  readonly fields: FieldSet;
}

/** Owners by their identity. */
export type Owners = Map<string, Ownership>;

/** The limit on Update entries; older ones are merged. */
const maxUpdaters = 10;
const oldUpdater = "ancient-changes";

/** The key of an entry. An Apply entry is independent of the API version. */
export function identityOf(owner: Pick<Ownership, "manager" | "operation" | "apiVersion" | "subresource">): string {
  const version = owner.operation === "Apply" ? "" : owner.apiVersion;
  return JSON.stringify([owner.manager, owner.operation, version, owner.subresource]);
}

/** An empty entry for the current manager. */
export function ownershipOf(manager: FieldManager, operation: Operation, fields: FieldSet): Ownership {
  const { name, apiVersion, subresource, time } = manager;
  return { manager: name === "" ? "unknown" : name, operation, apiVersion, subresource, time, fields };
}

function readEntry(entry: unknown): Ownership | undefined {
  if (!isMap(entry)) return undefined;
  const { operation, apiVersion, fieldsType, fieldsV1 } = entry;
  const text = (key: string): string => (typeof entry[key] === "string" ? entry[key] : "");
  if (operation !== "Apply" && operation !== "Update") return undefined;
  if (typeof apiVersion !== "string" || apiVersion === "" || fieldsType !== "FieldsV1") return undefined;
  const time = text("time");
  return {
    manager: text("manager"),
    operation,
    apiVersion,
    subresource: text("subresource"),
    time: time === "" ? undefined : time,
    fields: FieldSet.decode(fieldsV1),
  };
}

/** Reads `metadata.managedFields`; undefined if an entry is malformed. */
export function readOwners(entries: unknown): Owners | undefined {
  const owners: Owners = new Map();
  for (const entry of Array.isArray(entries) ? (entries as unknown[]) : []) {
    const owner = readEntry(entry);
    if (owner === undefined) return undefined;
    owners.set(identityOf(owner), owner);
  }
  return owners;
}

function compareOwners(one: Ownership, other: Ownership): number {
  const keys = ({ operation, time, manager, apiVersion, subresource }: Ownership): readonly string[] => [
    operation,
    time ?? "",
    manager,
    apiVersion,
    subresource,
  ];
  const left = keys(one);
  const right = keys(other);
  const place = left.findIndex((key, index) => key !== right[index]);
  return place === -1 ? 0 : (left[place] as string) < (right[place] as string) ? -1 : 1;
}

/** Writes `metadata.managedFields`, in the order in which Kubernetes lists the entries. */
export function writeOwners(owners: Owners): readonly Json[] {
  return [...owners.values()].toSorted(compareOwners).map((owner) => ({
    manager: owner.manager,
    operation: owner.operation,
    apiVersion: owner.apiVersion,
    ...(owner.time === undefined ? {} : { time: owner.time }),
    fieldsType: "FieldsV1",
    fieldsV1: owner.fields.encode(),
    ...(owner.subresource === "" ? {} : { subresource: owner.subresource }),
  }));
}

/** Merges the oldest Update entries of a version if there are too many. */
export function limitUpdaters(owners: Owners): void {
  const updaters = [...owners].filter(([, { operation }]) => operation === "Update");
  updaters.sort(([, one], [, other]) => compareOwners(one, other));
  let excess = updaters.length - maxUpdaters;
  const firsts = new Map<string, readonly [string, Ownership]>();
  for (const [identity, owner] of updaters) {
    if (excess <= 0) return;
    const first = firsts.get(owner.apiVersion);
    if (first === undefined) {
      firsts.set(owner.apiVersion, [identity, owner]);
      continue;
    }
    const bucket = { ...owner, manager: oldUpdater, subresource: "" };
    const bucketIdentity = identityOf(bucket);
    const kept = owners.get(bucketIdentity)?.fields ?? first[1].fields;
    owners.delete(first[0]);
    owners.delete(identity);
    owners.set(bucketIdentity, { ...bucket, fields: kept.union(owner.fields) });
    excess -= 1;
  }
}
