/** Sets missing fields. As in Go, an empty string counts as missing. Returns the same object if nothing changed. */
export function fill<Type extends object>(object: Type, defaults: { readonly [Key in keyof Type]?: Type[Key] }): Type {
  const missing = Object.entries(defaults).filter(([key]) => {
    const value = (object as Readonly<Record<string, unknown>>)[key];
    return value === undefined || value === null || value === "";
  });
  return missing.length === 0 ? object : { ...object, ...Object.fromEntries(missing) };
}

/** Like {@link fill}, but 0 also counts as missing. */
export function fillZero<Type extends object>(
  object: Type,
  defaults: { readonly [Key in keyof Type]?: Type[Key] },
): Type {
  const zeros = Object.keys(defaults).filter((key) => (object as Readonly<Record<string, unknown>>)[key] === 0);
  return fill(zeros.length === 0 ? object : without(object, zeros), defaults);
}

/** A map without these fields. */
export function without<Type extends object>(object: Type, keys: readonly string[]): Type {
  return Object.fromEntries(Object.entries(object).filter(([key]) => !keys.includes(key))) as Type;
}

/** Maps one field if it is set. */
export function change<Type extends object, Key extends keyof Type>(
  object: Type,
  key: Key,
  how: (value: NonNullable<Type[Key]>) => Type[Key],
): Type {
  const value = object[key];
  return value === undefined || value === null ? object : { ...object, [key]: how(value) };
}

/** The element type of a list. */
type ItemOf<List> = NonNullable<List> extends readonly (infer Item)[] ? Item : never;

/** Maps the elements of a list field if it is set. */
export function changeEach<Type extends object, Key extends keyof Type>(
  object: Type,
  key: Key,
  how: (item: ItemOf<Type[Key]>) => ItemOf<Type[Key]>,
): Type {
  const items: unknown = object[key];
  return Array.isArray(items) ? { ...object, [key]: items.map((item) => how(item as ItemOf<Type[Key]>)) } : object;
}
