import { PackageMissingError } from "@revoada/fabric/internal";

/** Throws `NODE_PACKAGE_MISSING` unless an optional peer of this package is installed. Does not load it. */
export function requirePackage(name: string, user: string): void {
  try {
    import.meta.resolve(name);
  } catch {
    throw new PackageMissingError(name, user);
  }
}
