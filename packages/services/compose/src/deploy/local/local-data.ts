/** The caller's side of an import. */
import { createHash } from "node:crypto";
import { access, constants, lstat, readdir, realpath } from "node:fs/promises";
import { FabricError } from "@revoada/fabric";
import { messageOf, shellWord } from "@revoada/utils";
import type { DataImport } from "../../types.ts";
import type { Caller } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import { requireTar } from "./tar.ts";

/** An import whose `source` is no link, and is readable throughout. */
export interface LocalData extends DataImport {
  readonly bytes: number;
  /** Changes whenever a file does. */
  readonly fingerprint: string;
  /** Each symbolic link, with its path below `source` in Latin-1, and its owner as `UID:GID`. */
  readonly links: readonly { readonly path: string; readonly owner: string }[];
}

export function importFailure({ volume }: Pick<DataImport, "volume">, why: string): FabricError {
  return new FabricError("COMPOSE_IMPORT_FAILED", `cannot import ${volume}: ${why.trim()}`);
}

export async function measure(
  root: string,
  signal: AbortSignal,
): Promise<Pick<LocalData, "bytes" | "fingerprint" | "links">> {
  const hash = createHash("sha256");
  const links: { path: string; owner: string }[] = [];
  let bytes = 0;
  // Names need not be UTF-8.
  const visit = async (path: Buffer): Promise<void> => {
    signal.throwIfAborted();
    const stats = await lstat(path);
    hash.update(path).update(` ${stats.size} ${stats.ctimeMs}\n`);
    if (stats.isSymbolicLink())
      links.push({ path: path.toString("latin1", Buffer.byteLength(root)), owner: `${stats.uid}:${stats.gid}` });
    if (stats.isFile()) {
      await access(path, constants.R_OK);
      bytes += stats.size / stats.nlink;
    }
    for (const name of stats.isDirectory() ? await readdir(path, "buffer") : [])
      await visit(Buffer.concat([path, Buffer.from("/"), name]));
  };
  await visit(Buffer.from(root));
  return { bytes, links, fingerprint: hash.digest("hex") };
}

/** Rejects with `COMPOSE_REFUSED` if the data could not be sent. */
export async function inspectData(caller: Caller, wanted: DataImport): Promise<LocalData> {
  const { volume } = wanted;
  await requireTar(caller, volume);
  try {
    const source = await realpath(wanted.source);
    return { ...wanted, source, ...(await measure(source, caller.signal)) };
  } catch (error) {
    caller.signal.throwIfAborted();
    const without =
      wanted.origin === undefined ? `. To start without it, add: --volume ${shellWord(volume)}:content=empty` : "";
    const remedy = `Run this as a user who can, such as with sudo -E${without}`;
    throw refusal(`cannot read the data in ${wanted.origin ?? volume}: ${messageOf(error)}. ${remedy}`);
  }
}
