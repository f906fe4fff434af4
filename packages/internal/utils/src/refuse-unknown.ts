import { InvalidValueError } from "@revoada/fabric";

/** Throws `FABRIC_INVALID_VALUE` for an option that would be ignored. */
export function refuseUnknown<Options extends object>(
  path: string,
  options: Options,
  known: readonly (keyof Options & string)[],
): void {
  const unknown = Object.keys(options).find((name) => !(known as readonly string[]).includes(name));
  if (unknown !== undefined) throw new InvalidValueError(path, unknown, `options among ${known.join(", ")}`);
}

/** What a node gives its layers, and programs spread into the options of each, whether it needs all of it or not. */
const sharedParts = new Set([
  "id",
  "transport",
  "clock",
  "random",
  "disk",
  "groupId",
  "logger",
  "metrics",
  "attestor",
  "declaration",
  "genesis",
  "founding",
  "leaderHint",
  "peers",
  "addressesOf",
]);

/** Like {@link refuseUnknown}, for the factory of a layer. */
export function refuseUnknownToLayer<Options extends object>(
  path: string,
  options: Options,
  known: readonly (keyof Options & string)[],
): void {
  const own = Object.entries(options).filter(([name]) => !sharedParts.has(name));
  refuseUnknown<Record<string, unknown>>(path, Object.fromEntries(own), known);
}

/** Throws `FABRIC_INVALID_VALUE` unless the value is one of `known`. List `undefined` for one that may be left out. */
export function requireOneOf(path: string, value: unknown, known: readonly unknown[]): void {
  if (known.includes(value)) return;
  const names = known.filter((each) => each !== undefined).map((each) => JSON.stringify(each));
  throw new InvalidValueError(path, value, `one of ${names.join(", ")}`);
}

/** Throws `FABRIC_INVALID_VALUE` if one of these options is given and no boolean: the text `"false"` would count as true. */
export function requireBooleans<Options extends object>(
  path: string,
  options: Options,
  names: readonly (keyof Options & string)[],
): void {
  for (const name of names) requireOneOf(`${path}.${name}`, options[name], [true, false, undefined]);
}
