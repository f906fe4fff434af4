import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { writeDurably } from "@revoada/utils/node";

const suffix = ".uses";

/** Remembers, through restarts and power cuts, which external volumes each pod may have mounted. */
export interface UseLedger {
  /** By the uid of a pod, the unique names of its volumes. */
  read(): ReadonlyMap<string, readonly string[]>;
  write(uid: string, names: readonly string[]): Promise<void>;
  remove(uid: string): Promise<void>;
}

/** Keeps a file for each pod. */
export function fileLedger(directory: string): UseLedger {
  const fileOf = (uid: string): string => join(directory, uid + suffix);
  return {
    read() {
      const files = existsSync(directory) ? readdirSync(directory) : [];
      const uids = files.filter((file) => file.endsWith(suffix)).map((file) => file.slice(0, -suffix.length));
      return new Map(uids.map((uid) => [uid, readFileSync(fileOf(uid), "utf8").split("\0")]));
    },
    async write(uid, names) {
      await mkdir(directory, { recursive: true });
      await writeDurably(fileOf(uid), [Buffer.from(names.join("\0"))], { mode: 0o600 });
    },
    remove: (uid) => rm(fileOf(uid), { force: true }),
  };
}
