type Compact<T> = { [Key in keyof T]?: Exclude<T[Key], undefined> };

const isEmpty = (value: unknown): boolean =>
  value === undefined || (typeof value === "object" && value !== null && Object.keys(value).length === 0);

/** Leaves out what is undefined, an empty list or an empty mapping. */
export function compact<const T extends object>(fields: T): Compact<T> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => !isEmpty(value))) as Compact<T>;
}
