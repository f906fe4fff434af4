import { InvalidValueError } from "@revoada/fabric";
import { PackageMissingError } from "./errors.ts";

/** Throws `FABRIC_INVALID_VALUE` for an option that would be ignored. */
export function refuseUnknown<Options extends object>(
  path: string,
  options: Options,
  known: readonly (keyof Options & string)[],
): void {
  const unknown = Object.keys(options).find((name) => !(known as readonly string[]).includes(name));
  if (unknown !== undefined) throw new InvalidValueError(path, unknown, `options among ${known.join(", ")}`);
}

/** Throws `NODE_PACKAGE_MISSING` unless an optional peer of this package is installed. Does not load it. */
export function requirePackage(name: string, user: string): void {
  try {
    import.meta.resolve(name);
  } catch {
    throw new PackageMissingError(name, user);
  }
}

/** A DNS label. */
export const nodeNamePattern: RegExp = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
