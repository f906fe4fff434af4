import type { ObjectValue } from "@revoada/fabric";

/** An object with one field removed or replaced. */
export interface Mutant {
  /** For example `spec.ports.0=null`. */
  readonly change: string;
  value(): ObjectValue;
}

const replacements = [undefined, null, "", "x y", 7, -1, 0.5, 2 ** 53, true, [], [null], ["x"], [{}], {}, { x: [] }];

function* pathsOf(value: unknown, path: readonly string[]): Generator<readonly string[]> {
  if (typeof value !== "object" || value === null) return;
  for (const [key, item] of Object.entries(value)) {
    yield [...path, key];
    yield* pathsOf(item, [...path, key]);
  }
}

function replaced(value: unknown, [key, ...rest]: readonly string[], replacement: unknown): unknown {
  if (key === undefined) return replacement;
  const entries = Object.entries(value as object)
    .map(([name, item]) => [name, name === key ? replaced(item, rest, replacement) : item] as const)
    .filter(([, item]) => item !== undefined);
  return Array.isArray(value) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
}

/** Each field of an object, at any depth, removed and replaced by a value of each type. */
export function mutantsOf(object: ObjectValue): Mutant[] {
  return [...pathsOf(object, [])].flatMap((path) =>
    replacements.map((replacement) => ({
      change: `${path.join(".")}=${JSON.stringify(replacement)}`,
      value: () => replaced(object, path, replacement) as ObjectValue,
    })),
  );
}
