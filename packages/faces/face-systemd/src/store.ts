import type {
  CatalogObject,
  ObjectCatalog,
  ObjectChange,
  ObjectValue,
  ObjectWrite,
  ResourceRef,
} from "@revoada/fabric";
import { changedRef, type Informer } from "@revoada/workload/controller";
import { uuidOf, withoutNulls } from "@revoada/workload/internal/controller";
import type { ManagerState } from "./core/machine.ts";
import type { Notice } from "./core/manager.ts";
import type { QueuedJob } from "./core/requests.ts";
import { Unit, type UnitState } from "./core/unit.ts";
import { apiVersion, digest, group } from "./names.ts";
import { type FileEntry, FileSet, type UnitSource } from "./unit-file/file-set.ts";

// The objects through which the faces on all nodes and the one manager talk. A face writes UnitFile and UnitRequest
// objects. The manager answers in one transaction: it deletes the request and writes the Unit and UnitManager objects.

export const managerRef: ResourceRef = { group, kind: "UnitManager", name: "manager" };

export type Reply = { readonly jobs: readonly QueuedJob[] } | { readonly error: string; readonly message: string };

export interface ManagerStatus {
  /** Counts transactions, so that a face notices when it has missed one. */
  readonly serial: number;
  readonly state: ManagerState;
  /** The notices of this transaction, and its replies by the name of their request. */
  readonly notices: readonly Notice[];
  readonly replies: Readonly<Record<string, Reply>>;
}

export interface UnitStatus {
  readonly load: string;
  readonly active: string;
  readonly sub: string;
  readonly node: string;
  /** The pod that has the unit's latest logs. */
  readonly pod: string;
  readonly warnings?: readonly string[];
  readonly notEnforced?: readonly string[];
  /** Absent when the unit is not loaded, and the object only owns a finished pod. */
  readonly record?: UnitRecord;
}

export interface UnitRecord {
  readonly name: string;
  readonly source: UnitSource;
  readonly state: UnitState;
}

export function uidOf({ kind, name }: ResourceRef): string {
  return uuidOf(Buffer.from(digest(`${kind}/${name}`).slice(0, 32), "hex"));
}

/** Copies the content, because the manager goes on changing its state. */
export function put(ref: ResourceRef, content: object): ObjectWrite {
  const object = { apiVersion, kind: ref.kind, metadata: { name: ref.name, uid: uidOf(ref) }, ...content };
  return { type: "put", ref, value: JSON.parse(JSON.stringify(object)) as ObjectValue };
}

export function statusOf<Status>(object: CatalogObject | undefined): Status | undefined {
  return (object?.value["status"] ?? undefined) as Status | undefined;
}

export function recordOf({ name, source, state }: Unit): UnitRecord {
  return { name, source, state };
}

export function unitOf(object: CatalogObject | undefined): Unit | undefined {
  const record = statusOf<UnitStatus>(object)?.record;
  if (record === undefined || record === null) return undefined;
  return new Unit(record.name, withoutNulls(record.source), structuredClone(withoutNulls(record.state)));
}

export function touchesFiles(changes: readonly ObjectChange[]): boolean {
  return changes.some((change) => changedRef(change).kind === "UnitFile");
}

/** Paths are copied to the disk of every node, so anything but a unit or an entry of a unit's directory is skipped. */
const filePathPattern =
  /^(etc|run|lib)\/[\w:.@\\-]{0,240}(service|timer|target|socket|path)(\.(d|wants|requires)\/[^/]{1,200}\.[a-z]+)?$/;

export function readFiles(informer: Informer): FileSet {
  return new FileSet(
    informer
      .list({ group, kind: "UnitFile" })
      .flatMap(({ value }): [string, FileEntry][] => {
        const { path, text, link } = (value["spec"] ?? {}) as Record<string, unknown>;
        if (typeof path !== "string" || !filePathPattern.test(path)) return [];
        return [
          [path, { ...(typeof text === "string" ? { text } : {}), ...(typeof link === "string" ? { link } : {}) }],
        ];
      })
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );
}

/** Waits until the cache has every write to this group that was committed before the call. */
export async function catchUp(objects: ObjectCatalog, informer: Informer): Promise<void> {
  const { changedRevision } = await objects.list({ group }, { limit: 1, count: false, consistency: "linearizable" });
  await informer.synced(changedRevision);
}
