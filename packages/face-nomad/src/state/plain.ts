/**
 * A value as it would read after a round trip through JSON, sharing the parts that this leaves unchanged. The catalog returns nanosecond timestamps
 * as `bigint` and refuses `undefined`.
 */
export function plain<Value>(value: Value): Value {
  return convert(value) as Value;
}

function convert(value: unknown): unknown {
  if (typeof value === "bigint") return Number(value);
  // Adding 0 turns -0 into 0.
  if (typeof value === "number") return Number.isFinite(value) ? value + 0 : null;
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) {
    const items = value.map((item) => convert(item) ?? null);
    return items.every((item, index) => Object.is(item, value[index])) ? value : items;
  }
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
