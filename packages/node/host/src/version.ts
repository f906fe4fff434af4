import { readFileSync } from "node:fs";

interface Manifest {
  readonly version: string;
}

// Read at run time, because package.json is outside the compiled tree.
const manifest = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8")) as Manifest;

/** The version of this release. */
export const version: string = manifest.version;
