import { readFileSync } from "node:fs";
import { releaseOfBuild } from "@revoada/utils";

interface Manifest {
  readonly version: string;
}

// Read at run time, because package.json is outside the compiled tree.
const manifest = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8")) as Manifest;

/** The version of this release. */
export const version: string = releaseOfBuild(manifest.version);
