/**
 * A value as it would read after a round trip through JSON, sharing the parts that this leaves unchanged. The catalog returns nanosecond timestamps
 * as `bigint` and refuses `undefined`.
 */
export function plain<Value>(value: Value): Value {
  return convert(value) as Value;
}

/** Frozen lists of the catalog that need no conversion. A job's groups are in three rows, and in each of their revisions. */
const plainLists = new WeakSet<readonly unknown[]>();

function convertList(list: readonly unknown[]): readonly unknown[] {
  if (list.length === 0 || plainLists.has(list)) return list;
  const items = list.map((item) => convert(item) ?? null);
  if (items.some((item, index) => !Object.is(item, list[index]))) return items;
  if (Object.isFrozen(list)) plainLists.add(list);
  return list;
}

function convert(value: unknown): unknown {
  if (typeof value === "bigint") return Number(value);
  // Adding 0 turns -0 into 0.
  if (typeof value === "number") return Number.isFinite(value) ? value + 0 : null;
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return convertList(value);
  const fields = value as Record<string, unknown>;
  if (typeof fields["toJSON"] === "function") return JSON.parse(JSON.stringify(value));
  let copy = Object.getPrototypeOf(value) === Object.prototype ? undefined : { ...fields };
  for (const key of Object.keys(fields)) {
    const item = convert(fields[key]);
    if (item === undefined) Reflect.deleteProperty((copy ??= { ...fields }), key);
    else if (!Object.is(item, fields[key])) (copy ??= { ...fields })[key] = item;
  }
  return copy ?? value;
}
