import type { ResourceRef, Revision } from "@revoada/fabric";
import { controllerOf, groupOf, refOf, refText } from "../../helpers/objects.ts";
import { type Labels, matchesLabels } from "../../helpers/selectors.ts";
import type { KubernetesObject, LabelSelector } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { Buckets } from "./buckets.ts";
import { type Lookup, lookupKeys, podsByNode } from "./lookups.ts";
import {
  controllerScope,
  namespaceScope,
  PodSummaries,
  type PodSummary,
  type SummaryRequest,
} from "./pod-summaries.ts";
import { SelectorIndex } from "./selector-index.ts";

/** An entry of the index. */
export interface Indexed<Type extends KubernetesObject = KubernetesObject> {
  readonly ref: ResourceRef;
  readonly object: Type;
  /** The revision of its last change; 0 for one that is not written yet. */
  revision: Revision | 0;
  /** Set by the index, and higher for an object that came later. It orders objects that were created in the same second. */
  arrival?: number;
  /** True for an object without a uid that has replaced an earlier version. */
  readonly isOverwrite?: boolean;
  /** Why controllers skip the object. It can then be found only by name and namespace. */
  readonly ignored?: "dormant" | "invalid";
}

/** An object before and after a change: `before` is absent for a new one, `after` for one that has gone. */
export type IndexChange =
  | { readonly before?: Indexed; readonly after: Indexed }
  | { readonly before: Indexed; readonly after?: undefined };

/** The versions of an object that exist and that controllers may read. */
export function usable<Type extends KubernetesObject>(
  items: readonly (Indexed | undefined)[],
): readonly Indexed<Type>[] {
  return items.filter((item) => item !== undefined && item.ignored === undefined) as Indexed<Type>[];
}

function usablePod(item: Indexed | undefined): Pod | undefined {
  return item?.ignored === undefined ? (item?.object as Pod | undefined) : undefined;
}

/** For example `apps/Deployment`, or `/Pod` for the core group. */
export function kindKey({ group, kind }: { readonly group?: string | undefined; readonly kind: string }): string {
  return `${group ?? ""}/${kind}`;
}

/** The kinds that are selected by their labels. */
const selectedKinds = ["/Pod", "apps/ReplicaSet"] as const;
const selectingKinds = [
  "/Service",
  "apps/DaemonSet",
  "apps/Deployment",
  "apps/ReplicaSet",
  "apps/StatefulSet",
  "policy/PodDisruptionBudget",
] as const;

type SelectedKind = (typeof selectedKinds)[number];
export type SelectingKind = (typeof selectingKinds)[number];

function scopeOf(kind: string, namespace: string | undefined): string {
  return `${kind} ${namespace ?? ""}`;
}

function selectorOf({ ref, object, ignored }: Indexed): LabelSelector | undefined {
  const kind = kindKey(ref);
  if (ignored !== undefined || !selectingKinds.includes(kind as SelectingKind)) return undefined;
  const { selector } = (object as { readonly spec?: { readonly selector?: object } }).spec ?? {};
  return selector !== undefined && kind === "/Service" ? { matchLabels: selector as Labels } : selector;
}

function labelKeys(scope: string, labels: Labels = {}): readonly string[] {
  return Object.entries(labels).map(([name, value]) => `label ${scope} ${name}=${value}`);
}

/** The buckets that hold an object. */
function keysOf({ ref, object, ignored }: Indexed): readonly string[] {
  const keys = [`namespace ${ref.namespace ?? ""}`];
  if (ignored !== undefined) return keys;
  const kind = kindKey(ref);
  const scope = scopeOf(kind, ref.namespace);
  keys.push(kind, scope);
  for (const { uid } of object.metadata.ownerReferences ?? []) keys.push(`owner ${uid}`);
  const controller = controllerOf(object);
  if (controller !== undefined) {
    const controllerKind = kindKey({ group: groupOf(controller.apiVersion), kind: controller.kind });
    keys.push(`controller ${scopeOf(controllerKind, ref.namespace)} ${controller.name}`);
  }
  if (selectedKinds.includes(kind as SelectedKind)) {
    if (controller === undefined) keys.push(`uncontrolled ${scope}`);
    for (const key of labelKeys(scope, object.metadata.labels)) keys.push(key);
  }
  return keys.concat(lookupKeys(kind, object));
}

/** Objects of a catalog in memory, found by kind, namespace, owner, labels, selector, uid and {@link Lookup}. */
export class ObjectIndex {
  readonly #all = new Map<string, Indexed>();
  readonly #buckets = new Buckets<Indexed>();
  readonly #selectors = new SelectorIndex();
  readonly #summaries = new PodSummaries();
  readonly #byUid = new Map<string, Indexed>();
  /** The number of objects with each name. Every write of a passive object is looked up, and a miss here saves building its key. */
  readonly #nameCounts = new Map<string, number>();
  #arrivals = 0;

  get(ref: ResourceRef): Indexed | undefined {
    return this.#nameCounts.has(ref.name) ? this.#all.get(refText(ref)) : undefined;
  }

  /** The object, unless it is missing or controllers skip it. */
  usable<Type extends KubernetesObject>(ref: ResourceRef): Type | undefined {
    const item = this.get(ref);
    return item?.ignored === undefined ? (item?.object as Type | undefined) : undefined;
  }

  withUid(uid: string): Indexed | undefined {
    return this.#byUid.get(uid);
  }

  /** Objects of a kind, optionally in one namespace. */
  ofKind<Type extends KubernetesObject>(kind: string, group?: string, namespace?: string): MapIterator<Indexed<Type>> {
    const key = kindKey({ group, kind });
    return this.#items(namespace === undefined ? key : scopeOf(key, namespace));
  }

  countOfKind(kind: string, group?: string): number {
    return this.#buckets.get(kindKey({ group, kind })).size;
  }

  /** Everything in a namespace. */
  inNamespace(namespace: string): MapIterator<Indexed> {
    return this.#items(`namespace ${namespace}`);
  }

  /** Objects with an owner reference to this uid. */
  ownedBy(uid: string): MapIterator<Indexed> {
    return this.#items(`owner ${uid}`);
  }

  countOwnedBy(uid: string): number {
    return this.#buckets.get(`owner ${uid}`).size;
  }

  /** Objects whose controller has this kind and name, whatever its uid. */
  withControllerNamed(ref: ResourceRef): MapIterator<Indexed> {
    return this.#items(`controller ${scopeOf(kindKey(ref), ref.namespace)} ${ref.name}`);
  }

  /** The objects of a kind, such as `batch/Job`, that an owner controls. */
  controlledBy<Type extends KubernetesObject>(owner: KubernetesObject, kind: string): readonly Type[] {
    const { uid = "" } = owner.metadata;
    return [...this.ownedBy(uid)]
      .filter(({ ref, object }) => kindKey(ref) === kind && controllerOf(object)?.uid === uid)
      .map(({ object }) => object as Type);
  }

  /** The objects of a kind that an owner controls or could adopt. */
  candidates<Type extends KubernetesObject>(
    owner: KubernetesObject,
    kind: SelectedKind,
    selector: LabelSelector | undefined,
  ): readonly Type[] {
    return [...this.controlledBy<Type>(owner, kind), ...this.orphans<Type>(owner, kind, selector)];
  }

  /** The objects of a kind that an owner could adopt. */
  orphans<Type extends KubernetesObject>(
    owner: KubernetesObject,
    kind: SelectedKind,
    selector: LabelSelector | undefined,
  ): readonly Type[] {
    const scope = scopeOf(kind, owner.metadata.namespace);
    return this.#select<Type>(scope, selector, `uncontrolled ${scope}`).filter(
      (one) => controllerOf(one) === undefined,
    );
  }

  /** The summary of an object's pods, for which only those are read that have changed since the last call. An object has one summary. */
  summary<Summary extends PodSummary>(holder: KubernetesObject, request: SummaryRequest<Summary>): Summary {
    const { selector } = request;
    const { uid, namespace } = holder.metadata;
    const id = refText(refOf(holder));
    const scope = selector === undefined ? controllerScope(uid) : namespaceScope(namespace);
    const summary = this.#summaries.read(id, scope, request, () =>
      selector === undefined ? this.controlledBy(holder, "/Pod") : this.podsMatching(namespace, selector),
    );
    // A holder that is only planned may never be stored, and so never be deleted.
    if (!this.#all.has(id)) this.#summaries.forget(id);
    return summary;
  }

  /** The pods of a namespace that a selector matches. */
  podsMatching(namespace: string | undefined, selector: LabelSelector | undefined): readonly Pod[] {
    const scope = scopeOf("/Pod", namespace);
    return this.#select(scope, selector, scope);
  }

  /** The objects of a kind whose selector matches this object. */
  selecting(kind: SelectingKind, { ref, object }: Indexed): readonly Indexed[] {
    const { labels = {} } = object.metadata;
    return [...this.#selectors.matching(scopeOf(kind, ref.namespace), labels)]
      .map((id) => this.#all.get(id) as Indexed)
      .filter((item) => matchesLabels(selectorOf(item), labels));
  }

  /** The objects with a key in a lookup. It is the same array until one of them changes. */
  find<Type extends KubernetesObject>(lookup: Lookup<Type>, key = ""): readonly Indexed<Type>[] {
    return this.#buckets.list(`${lookup.id} ${key}`) as readonly Indexed<Type>[];
  }

  /** The pods bound to a node. The empty name selects unbound pods. */
  podsOnNode(node: string): Iterable<Indexed> {
    return this.#items(`${podsByNode.id} ${node}`);
  }

  /** Inserts or replaces an object. */
  set(item: Indexed): void {
    this.#replace(item.ref, item);
  }

  delete(ref: ResourceRef): void {
    this.#replace(ref, undefined);
  }

  #items<Type extends KubernetesObject>(key: string): MapIterator<Indexed<Type>> {
    return this.#buckets.get(key).values() as MapIterator<Indexed<Type>>;
  }

  /** Filters the smallest bucket among `fallbackKey` and the labels that the selector requires. */
  #select<Type extends KubernetesObject>(
    scope: string,
    selector: LabelSelector | undefined,
    fallbackKey: string,
  ): readonly Type[] {
    if (selector === undefined) return [];
    let smallest = fallbackKey;
    for (const key of labelKeys(scope, selector.matchLabels))
      if (this.#buckets.get(key).size < this.#buckets.get(smallest).size) smallest = key;
    return [...this.#items<Type>(smallest)]
      .map(({ object }) => object)
      .filter(({ metadata }) => matchesLabels(selector, metadata.labels));
  }

  /** Overwrites entries where it can, because deleting and re-adding one key slows a large `Map`. */
  #replace(ref: ResourceRef, after: Indexed | undefined): void {
    const id = refText(ref);
    const before = this.#all.get(id);
    const keys = new Set(after === undefined ? [] : keysOf(after));
    const uid = after?.ignored === undefined ? after?.object.metadata.uid : undefined;
    if (before !== undefined) {
      for (const key of keysOf(before)) if (!keys.has(key)) this.#buckets.delete(key, id);
      const formerUid = before.object.metadata.uid ?? "";
      if (formerUid !== uid && this.#byUid.get(formerUid) === before) this.#byUid.delete(formerUid);
    }
    if (after === undefined) this.#all.delete(id);
    else {
      after.arrival = before?.arrival ?? ++this.#arrivals;
      this.#all.set(id, after);
      for (const key of keys) this.#buckets.set(key, id, after);
      if (uid !== undefined) this.#byUid.set(uid, after);
    }
    this.#countName(ref.name, Number(after !== undefined) - Number(before !== undefined));
    if (after === undefined) this.#summaries.forget(id);
    if (kindKey(ref) === "/Pod") this.#summaries.notePod(id, usablePod(before), usablePod(after));
    const former = before && selectorOf(before);
    const next = after && selectorOf(after);
    if (JSON.stringify(former) === JSON.stringify(next)) return;
    const scope = scopeOf(kindKey(ref), ref.namespace);
    if (former !== undefined) this.#selectors.delete(scope, former.matchLabels ?? {}, id);
    if (next !== undefined) this.#selectors.add(scope, next.matchLabels ?? {}, id);
  }

  #countName(name: string, change: number): void {
    const count = (this.#nameCounts.get(name) ?? 0) + change;
    if (count === 0) this.#nameCounts.delete(name);
    else this.#nameCounts.set(name, count);
  }
}
