import { refuseUnknownToLayer } from "@revoada/utils";

/** What a node gives each of its sources, and programs spread into their options. */
const contextNames = new Set(["privateKey", "group", "listen", "addresses", "isKnown", "isWelcome"]);

/** Throws `FABRIC_INVALID_VALUE` for an option that a source does not know. */
export function refuseUnknownToSource<Options extends object>(
  path: string,
  options: Options,
  known: readonly (keyof Options & string)[],
): void {
  const own = Object.entries(options).filter(([name]) => !contextNames.has(name));
  refuseUnknownToLayer<Record<string, unknown>>(path, Object.fromEntries(own), known);
}
