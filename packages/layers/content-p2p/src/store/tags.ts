import { readFile, writeFile } from "node:fs/promises";
import { parseContentHash, type ContentHash } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { replaceDurably } from "@revoada/utils/node";
import { ContentError } from "../errors.ts";

const version = 1;

/** Reads the tag file. A damaged one is an error: treating it as empty would let the collector remove tagged blobs. */
export async function readTags(path: string): Promise<Map<string, ContentHash>> {
  try {
    const file = JSON.parse(await readFile(path, "utf8")) as { version: unknown; tags: object };
    if (file.version !== version) throw new Error(`unsupported format version ${String(file.version)}`);
    return new Map(Object.entries(file.tags).map(([name, hash]) => [name, parseContentHash(hash, name)]));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return new Map();
    throw new ContentError("CONTENT_STORAGE_FAILED", `cannot read ${path}: ${messageOf(error)}`, error);
  }
}

/** Replaces the tag file atomically. */
export async function writeTags(path: string, tags: ReadonlyMap<string, ContentHash>): Promise<void> {
  await writeFile(`${path}.tmp`, JSON.stringify({ version, tags: Object.fromEntries(tags) }), { flush: true });
  await replaceDurably(`${path}.tmp`, path);
}
