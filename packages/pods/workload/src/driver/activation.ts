import type { CatalogEntry, CatalogObject, CatalogOperation, ObjectCatalog, PrivateCatalog } from "@revoada/fabric";
import { type ObjectCodec, resourceKey } from "@revoada/fabric/objects";
import { dormant } from "../contract/dormant.ts";
import { policyModeKey } from "../contract/network-policies.ts";
import { objectOf, valueOf } from "../helpers/objects.ts";
import { readObject } from "../core/engine/indexed.ts";
import { isRunningKind } from "../core/engine/triggers.ts";
import type { KubernetesObject } from "../types/meta.ts";
import { isAt } from "./transaction.ts";

const encoder = new TextEncoder();
/** The key of the {@link Activation} record. */
export const activationKey: Uint8Array = encoder.encode("activation");

/** Objects that are marked in one transaction. */
const batchSize = 200;

/**
 * Objects stored up to revision `since` are dormant until they are applied again. 0 in a cluster founded with workload
 * support.
 */
interface Activation {
  readonly since: number;
  /** True once all dormant objects are marked. */
  readonly isDone: boolean;
}

function parse(entry: CatalogEntry | undefined): Activation | undefined {
  return entry === undefined ? undefined : (JSON.parse(new TextDecoder().decode(entry.value)) as Activation);
}

/** False if the entry of {@link activationKey} says that the cluster was founded with workload support. */
export function mayHaveDormant(entry: CatalogEntry | undefined): boolean {
  return parse(entry)?.since !== 0;
}

/** Compare-and-swap. Returns false on conflict. */
async function writeActivation(
  keys: PrivateCatalog,
  activation: Activation,
  expected: number,
  ...others: readonly CatalogOperation[]
): Promise<boolean> {
  const { succeeded } = await keys.txn({
    compare: [isAt(activationKey, expected)],
    then: [{ type: "put", key: activationKey, value: encoder.encode(JSON.stringify(activation)) }, ...others],
    else: [],
  });
  return succeeded;
}

/**
 * Records that a new cluster has no dormant objects, and enforces NetworkPolicies. The founding node calls it once the catalog accepts writes, with
 * the private catalog of `workloadKeys`.
 */
export async function foundWorkloads(keys: PrivateCatalog): Promise<void> {
  for (;;) {
    const entry = await keys.get(activationKey, { consistency: "linearizable" });
    if (!mayHaveDormant(entry)) return;
    const enforce = { type: "put", key: policyModeKey, value: encoder.encode("enforced") } as const;
    if (await writeActivation(keys, { since: 0, isDone: true }, entry?.modRevision ?? 0, enforce)) return;
  }
}

export interface ActivationParts {
  readonly keys: PrivateCatalog;
  readonly objects: ObjectCatalog;
  readonly codec: ObjectCodec;
  /** Carries the fence of the duty. */
  readonly catalog: PrivateCatalog;
}

function startsSomething({ ref }: CatalogObject, object: KubernetesObject): boolean {
  return isRunningKind(ref) || (object.metadata.ownerReferences ?? []).length > 0;
}

/** Marks objects as dormant. An object changed concurrently counts as applied again and is skipped. */
async function mark({ catalog, codec }: ActivationParts, batch: readonly CatalogObject[]): Promise<void> {
  const compare = batch.map(({ ref, revision }) => isAt(resourceKey(ref), revision));
  const then = batch.map((source): CatalogOperation => {
    const value = codec.encode(valueOf(dormant(objectOf<KubernetesObject>(source))), source.ref);
    return { type: "put", key: resourceKey(source.ref), value };
  });
  const { succeeded } = await catalog.txn({ compare, then, else: [] });
  if (!succeeded && batch.length > 1) for (const one of batch) await mark({ catalog, codec } as ActivationParts, [one]);
}

/** True for a valid old object that would start pods. */
function isToBeMarked(source: CatalogObject, since: number): boolean {
  if (source.revision > since) return false;
  const { item } = readObject(source);
  return item.ignored === undefined && startsSomething(source, item.object);
}

/**
 * Marks objects stored by a version without workload support as dormant, so that an upgrade starts nothing. Resumes
 * where an earlier holder of the duty stopped.
 */
export async function activate(parts: ActivationParts): Promise<void> {
  const { keys, objects } = parts;
  for (;;) {
    const entry = await keys.get(activationKey, { consistency: "linearizable" });
    const known = parse(entry);
    if (known?.isDone === true) return;
    if (known === undefined) {
      const { revision } = await objects.list({}, { limit: 1, count: false, consistency: "linearizable" });
      await writeActivation(keys, { since: revision, isDone: false }, 0);
      continue;
    }
    const { items } = await objects.list({});
    const old = items.filter((source) => isToBeMarked(source, known.since));
    for (let start = 0; start < old.length; start += batchSize) await mark(parts, old.slice(start, start + batchSize));
    await writeActivation(keys, { ...known, isDone: true }, (entry as CatalogEntry).modRevision);
  }
}
