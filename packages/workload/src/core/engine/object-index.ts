import type { ResourceRef, Revision } from "@revoada/fabric";
import { controllerOf, refText } from "../../helpers/objects.ts";
import type { KubernetesObject } from "../../types/meta.ts";

/** An entry of the index. */
export interface Indexed<Type extends KubernetesObject = KubernetesObject> {
  readonly ref: ResourceRef;
  readonly object: Type;
  /** The revision of its last change; 0 for one that is not written yet. */
  revision: Revision | 0;
  /** Why controllers skip the object. It can then be found only by name and namespace. */
  readonly ignored?: "dormant" | "invalid";
}

type Bucket = Map<string, Indexed>;

const nothing: ReadonlyMap<string, Indexed> = new Map();

function addTo(index: Map<string, Bucket>, key: string, text: string, item: Indexed): void {
  const bucket = index.get(key);
  if (bucket === undefined) index.set(key, new Map([[text, item]]));
  else bucket.set(text, item);
}

function takeFrom(index: Map<string, Bucket>, key: string, text: string): void {
  const bucket = index.get(key);
  bucket?.delete(text);
  if (bucket?.size === 0) index.delete(key);
}

/** For example `apps/Deployment`, or `/Pod` for the core group. */
function kindKey(group: string | undefined, kind: string): string {
  return `${group ?? ""}/${kind}`;
}

/** Objects of a catalog in memory, found by kind, namespace, owner, node and uid. */
export class ObjectIndex {
  readonly #all: Bucket = new Map();
  readonly #byKind = new Map<string, Bucket>();
  readonly #byNamespace = new Map<string, Bucket>();
  readonly #byKindAndNamespace = new Map<string, Bucket>();
  readonly #byOwner = new Map<string, Bucket>();
  readonly #uncontrolled = new Map<string, Bucket>();
  readonly #podsByNode = new Map<string, Bucket>();
  readonly #byUid = new Map<string, Indexed>();
  /** The number of objects with each name. Every write of a passive object is looked up, and a miss here saves building its key. */
  readonly #nameCounts = new Map<string, number>();

  get size(): number {
    return this.#all.size;
  }

  get(ref: ResourceRef): Indexed | undefined {
    return this.#nameCounts.has(ref.name) ? this.#all.get(refText(ref)) : undefined;
  }

  withUid(uid: string): Indexed | undefined {
    return this.#byUid.get(uid);
  }

  all(): Iterable<Indexed> {
    return this.#all.values();
  }

  /** Objects of a kind, optionally in one namespace. */
  ofKind<Type extends KubernetesObject>(kind: string, group?: string, namespace?: string): Iterable<Indexed<Type>> {
    const key = kindKey(group, kind);
    const bucket =
      namespace === undefined ? this.#byKind.get(key) : this.#byKindAndNamespace.get(`${key} ${namespace}`);
    return (bucket ?? nothing).values() as Iterable<Indexed<Type>>;
  }

  /** Everything in a namespace. */
  inNamespace(namespace: string): Iterable<Indexed> {
    return (this.#byNamespace.get(namespace) ?? nothing).values();
  }

  /** Objects with an owner reference to this uid. */
  ownedBy(uid: string): Iterable<Indexed> {
    return (this.#byOwner.get(uid) ?? nothing).values();
  }

  /** The objects of a kind that an owner controls or could adopt. */
  candidates<Type extends KubernetesObject>(owner: KubernetesObject, kind: string, group?: string): readonly Type[] {
    const { uid = "", namespace = "" } = owner.metadata;
    const controlled = [...this.ownedBy(uid)].filter(
      ({ ref, object }) => ref.kind === kind && ref.group === group && controllerOf(object)?.uid === uid,
    );
    const free = this.#uncontrolled.get(`${kindKey(group, kind)} ${namespace}`) ?? nothing;
    return [...controlled, ...free.values()].map(({ object }) => object as Type);
  }

  /** The pods bound to a node. The empty name selects unbound pods. */
  podsOnNode(node: string): Iterable<Indexed> {
    return (this.#podsByNode.get(node) ?? nothing).values();
  }

  /** Inserts or replaces an object. */
  set(item: Indexed): void {
    const text = refText(item.ref);
    this.#remove(text);
    this.#all.set(text, item);
    this.#countName(item.ref.name, 1);
    for (const [index, key] of this.#places(item)) addTo(index, key, text, item);
    const { uid } = item.object.metadata;
    if (uid !== undefined && item.ignored === undefined) this.#byUid.set(uid, item);
  }

  delete(ref: ResourceRef): void {
    this.#remove(refText(ref));
  }

  #remove(text: string): void {
    const item = this.#all.get(text);
    if (item === undefined) return;
    this.#all.delete(text);
    this.#countName(item.ref.name, -1);
    for (const [index, key] of this.#places(item)) takeFrom(index, key, text);
    const { uid } = item.object.metadata;
    if (uid !== undefined && this.#byUid.get(uid) === item) this.#byUid.delete(uid);
  }

  #countName(name: string, change: 1 | -1): void {
    const count = (this.#nameCounts.get(name) ?? 0) + change;
    if (count === 0) this.#nameCounts.delete(name);
    else this.#nameCounts.set(name, count);
  }

  #places({ ref, object, ignored }: Indexed): readonly (readonly [Map<string, Bucket>, string])[] {
    const kind = kindKey(ref.group, ref.kind);
    const namespace = ref.namespace ?? "";
    if (ignored !== undefined) return [[this.#byNamespace, namespace]];
    const places: [Map<string, Bucket>, string][] = [
      [this.#byNamespace, namespace],
      [this.#byKind, kind],
      [this.#byKindAndNamespace, `${kind} ${namespace}`],
    ];
    const { ownerReferences = [] } = object.metadata;
    for (const uid of new Set(ownerReferences.map((owner) => owner.uid))) places.push([this.#byOwner, uid]);
    if (controllerOf(object) === undefined) places.push([this.#uncontrolled, `${kind} ${namespace}`]);
    const { nodeName } = (object as { readonly spec?: { readonly nodeName?: string } }).spec ?? {};
    if (kind === "/Pod") places.push([this.#podsByNode, nodeName ?? ""]);
    return places;
  }
}
