import { readFile } from "node:fs/promises";

/** The text of a manifest that comes with the program. */
export function readBundled(name: string): Promise<string> {
  // The package ships `src` beside `dist`.
  return readFile(new URL(`../../src/manifests/${name}.yaml`, import.meta.url), "utf8");
}
