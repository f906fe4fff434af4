/** Lends the node's GNU tar to a container. BusyBox's, which many images have, drops extended attributes and ACLs. */
import { execFile } from "node:child_process";
import { chmod, copyFile, mkdir, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import type { RunMount, RunSpec } from "@revoada/fabric";
import { ignore } from "@revoada/utils";

const timeoutMs = 30_000;
/** Prints the program's path, and then its libraries. */
const findTar = 'tar --version | grep -q GNU && command -v tar && { ldd "$(command -v tar)" || :; }';

/**
 * Copies tar with its libraries into `directory`, and resolves with the mount that the spec asks for. The program runs with the container's rights.
 * Resolves with none on a node without GNU tar, which the pod's client can find out.
 */
export async function lendTar({ container }: RunSpec, directory: string): Promise<readonly RunMount[]> {
  const path = container?.tarDirectory;
  if (path === undefined) return [];
  const found = await promisify(execFile)("sh", ["-c", findTar], { timeout: timeoutMs }).catch(ignore("there is none"));
  if (found === undefined) return [];
  const [program = "", ...lines] = found.stdout.split("\n");
  const libraries = lines.flatMap((line) => /(?:^|\s)(\/\S+) \(0x/.exec(line)?.[1] ?? []);
  const loader = libraries.map((library) => basename(library)).find((name) => name.startsWith("ld"));
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory);
  const files = new Map([["program", program], ...libraries.map((library) => [basename(library), library] as const)]);
  for (const [name, source] of files) await copyFile(source, join(directory, name));
  const start = loader === undefined ? "" : `"$here/${loader}" --library-path "$here" `;
  await writeFile(
    join(directory, "tar"),
    `#!/bin/sh\nhere=\${0%/*}\nunset LD_PRELOAD\nexec ${start}"$here/program" "$@"\n`,
  );
  for (const name of [".", "tar", ...files.keys()]) await chmod(join(directory, name), 0o755);
  return [{ source: directory, path, readOnly: true, isOfHost: false }];
}
