/**
 * Damaged copies of objects, for the tests of controllers and faces.
 *
 * @packageDocumentation
 */
import type { Catalog, CatalogObject, ObjectCatalog, ObjectValue, Random } from "@revoada/fabric";
import { resourceKey } from "@revoada/fabric/objects";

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

/** Where {@link damageInTurn} writes, and how it chooses. */
export interface DamageOptions {
  readonly catalog: Pick<Catalog, "txn">;
  readonly objects: Pick<ObjectCatalog, "write">;
  readonly random: Random;
  readonly mutantsPerObject: number;
}

/** Overwrites each object with some of its mutants and then with bytes that are no object, and restores it. Yields a description after each damage. */
export async function* damageInTurn(victims: readonly CatalogObject[], options: DamageOptions): AsyncGenerator<string> {
  const { catalog, objects, random, mutantsPerObject } = options;
  for (const { ref, value } of victims) {
    const mutants = mutantsOf(value);
    for (let count = 0; count < mutantsPerObject; count += 1) {
      const mutant = mutants[Math.floor(random.float() * mutants.length)] as Mutant;
      await objects.write({ writes: [{ type: "put", ref, value: mutant.value() }] });
      yield `${ref.kind} with ${mutant.change}`;
    }
    await catalog.txn({
      compare: [],
      then: [{ type: "put", key: resourceKey(ref), value: Uint8Array.of(0xff) }],
      else: [],
    });
    yield `undecodable ${ref.kind}`;
    await objects.write({ writes: [{ type: "put", ref, value }] });
  }
}
