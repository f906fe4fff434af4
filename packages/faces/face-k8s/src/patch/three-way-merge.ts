/** The merge of `kubectl apply`: a manifest sets what it states, removes what it no longer states, and leaves the rest to other writers. */
import { at, equal, equalityKey, isMap, type Json, listAt, mapAt } from "../api/object.ts";
import { type MergeShape, shapeFor } from "./apply/merge-shape.ts";

/** The versions of one value. Each is undefined where it is absent. */
export interface Versions {
  /** The manifest as it was written. */
  readonly stated: unknown;
  /** The manifest with its defaults. */
  readonly next: unknown;
  /** The previous manifest with its defaults. */
  readonly last: unknown;
  readonly stored: unknown;
}

type ShapeOf<Kind extends MergeShape["kind"]> = Extract<MergeShape, { kind: Kind }>;

function mergeMap(shape: ShapeOf<"map">, { stated, next, last, stored }: Versions): Json {
  const merged: Json = {};
  for (const key of Object.keys({ ...mapAt(next), ...mapAt(stored) })) {
    const own = (map: unknown): unknown => (isMap(map) && Object.hasOwn(map, key) ? map[key] : undefined);
    const versions = { stated: own(stated), next: own(next), last: own(last), stored: own(stored) };
    const value = threeWayMerge(shape.named(key)?.shape ?? shape.element, versions);
    if (value !== undefined) merged[key] = value;
  }
  return merged;
}

function mergeList(shape: ShapeOf<"list">, versions: Versions): readonly unknown[] {
  const keyOf = (item: unknown): string =>
    equalityKey(shape.keys.length === 0 ? item : shape.keys.map((key) => at(item, key) ?? shape.keyDefaults[key]));
  const byKey = (list: unknown): ReadonlyMap<string, unknown> => new Map(listAt(list).map((one) => [keyOf(one), one]));
  const wanted = byKey(versions.next);
  const last = byKey(versions.last);
  const stored = byKey(versions.stored);
  // Kubernetes allows some duplicates, such as two variables of one name. They cannot be matched.
  if (wanted.size < listAt(versions.next).length) return listAt(versions.next);
  const merged = [...wanted].map(([key, next], index) =>
    threeWayMerge(shape.element, {
      stated: at(versions.stated, index),
      next,
      last: last.get(key),
      stored: stored.get(key),
    }),
  );
  // The items of others keep their places, because a new order in a pod template starts a rollout.
  for (const [index, [key, item]] of [...stored].entries())
    if (!wanted.has(key) && !last.has(key)) merged.splice(index, 0, item);
  return merged;
}

/** The value to store; undefined if there is none. Shares parts with its arguments. */
export function threeWayMerge(shape: MergeShape, versions: Versions): unknown {
  const { stated, next, last, stored } = versions;
  if (stated === undefined && equal(next, last)) return stored ?? next;
  if (stated === null || stored === undefined) return next;
  const known = shapeFor(shape, next ?? stored);
  // What others have added to a reference, such as the uid of a volume's claim, is not true of another object.
  const isReference = known.kind === "map" && known.named("name") !== undefined;
  if (isReference && isMap(next) && isMap(last) && next["name"] !== last["name"]) return next;
  const sides = next === undefined ? [stored] : [next, stored];
  let merged: object;
  if (known.kind === "map" && sides.every(isMap)) merged = mergeMap(known, versions);
  else if (known.kind === "list" && sides.every(Array.isArray)) merged = mergeList(known, versions);
  else return next;
  return next === undefined && Object.keys(merged).length === 0 ? undefined : merged;
}
