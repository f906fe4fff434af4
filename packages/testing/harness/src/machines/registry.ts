/** The registry that tests and campaigns pull from. */
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { extname, join } from "node:path";

/** The settings of {@link registryCommand}. */
export interface RegistrySettings {
  /** Has the images, as {@link publishArchive} writes them. */
  readonly directory: string;
  readonly address: string;
  readonly port: number;
  /** A key and its certificate, for HTTPS. */
  readonly pemFile?: string;
  /** Another name of the same server, to which it redirects requests for blobs. Default: the name that was asked. */
  readonly blobHost?: string;
}

/** The command of a read-only registry that wants tokens and redirects its blobs. */
export function registryCommand(settings: RegistrySettings): readonly string[] {
  const main = join(import.meta.dirname, `registry-main${extname(import.meta.filename)}`);
  return [process.execPath, main, JSON.stringify(settings)];
}

/** Offers an OCI archive as `REPOSITORY:TAG`. A tag that exists moves, and its former digest stays. */
export function publishArchive(directory: string, name: string, archive: string): void {
  const layout = join(directory, name.replace(":", "/"));
  mkdirSync(layout, { recursive: true });
  execFileSync("tar", ["-xf", archive, "-C", layout]);
}
