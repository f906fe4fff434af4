import { InvalidValueError } from "@revoada/fabric";
import type { BlobRef } from "../store/blob-writer.ts";
import { holdKey, type Records } from "./records.ts";
import type { Replicator } from "./replicator.ts";

/** A blob with a name in the cluster. */
export interface NamedFile extends BlobRef {
  readonly name: string;
  readonly addedMs: number;
}

/** The named files of a cluster. A name keeps its blob replicated. */
export interface NamedFiles {
  /** Replicates a pinned local blob and points a name at it. */
  set(name: string, blob: BlobRef): Promise<NamedFile>;
  get(name: string): Promise<NamedFile | undefined>;
  list(): Promise<readonly NamedFile[]>;
  /** Returns false if there is no such name. */
  remove(name: string): Promise<boolean>;
}

function keyOf(name: string): string {
  if (name === "" || Buffer.byteLength(name) > 255 || /\p{Cc}/u.test(name))
    throw new InvalidValueError("name", name, "1 to 255 bytes without control characters");
  return `file/${name}`;
}

export function namedFiles(records: Records, replicator: Replicator, wallMs: () => number): NamedFiles {
  return {
    async set(name, { hash, size }) {
      const key = keyOf(name);
      if (/^[0-9a-f]{64}$/.test(name) && name !== hash)
        throw new InvalidValueError("name", name, "a name that cannot be mistaken for another blob's hash");
      const file = { name, hash, size, addedMs: wallMs() };
      await replicator.publish([hash], "spread", () =>
        records.update(async () => {
          const old = await records.get<NamedFile>(key);
          return {
            expect: [[key, old?.revision]],
            put: [
              [key, file],
              [holdKey(hash, key), {}],
            ],
            remove: old === undefined || old.value.hash === hash ? [] : [holdKey(old.value.hash, key)],
          };
        }),
      );
      return file;
    },
    get: async (name) => (await records.get<NamedFile>(keyOf(name)))?.value,
    list: async () => (await records.list<NamedFile>("file/")).map(({ value }) => value),
    remove: (name) =>
      records.update(async () => {
        const old = await records.get<NamedFile>(keyOf(name));
        return old && { expect: [[old.key, old.revision]], remove: [old.key, holdKey(old.value.hash, old.key)] };
      }),
  };
}
