/*
 * The journal holds changes that are durable but not yet merged into their trees. It is a tree itself, to which each flush appends.
 *
 *   key    generation (6 bytes), length of the tree's name (1), name, key; without a key it clears the tree
 *   value  1 and the value, or nothing for a deletion
 */
import type { ChangeSink } from "../transaction.ts";
import type { NodeRecord } from "./node.ts";
import type { TreeChange, TreeChanges } from "./update-tree.ts";

/** No other tree can have this name. */
export const journalTree = "";

const generationBytes = 6;
const nameAt = generationBytes + 1;
const nothing = new Uint8Array(0);
const present = Uint8Array.of(1);

/** Longer byte strings are rare in the journal. */
const reusedBytes = 256;

/** Concatenates byte strings. A result is valid only until the next call. */
class Joiner {
  readonly #byLength: (Uint8Array | undefined)[] = [];

  join(head: Uint8Array, rest: Uint8Array): Uint8Array {
    const length = head.length + rest.length;
    const bytes =
      length > reusedBytes ? Buffer.allocUnsafe(length) : (this.#byLength[length] ??= new Uint8Array(length));
    bytes.set(head);
    bytes.set(rest, head.length);
    return bytes;
  }
}

const keys = new Joiner();
const values = new Joiner();

/** The journal's records for the changes of one generation, in key order. Each is valid only until the next is read. */
export function* journalRecords(generation: number, trees: readonly TreeChanges[]): Generator<TreeChange> {
  const prefixed = trees.map((changes) => ({ ...changes, prefix: prefixOf(generation, changes.tree) }));
  for (const { prefix, cleared, changes } of prefixed.toSorted((one, other) => one.prefix.compare(other.prefix))) {
    if (cleared) yield { key: prefix, value: nothing };
    for (const { key, value } of changes)
      yield { key: keys.join(prefix, key), value: value === null ? nothing : values.join(present, value) };
  }
}

/** Replays the journal's records, the oldest first. */
export function replayJournal(records: Iterable<NodeRecord>, sink: ChangeSink): void {
  let prefix: Uint8Array = nothing;
  let tree = "";
  for (const { key, value } of records) {
    if (prefix.length === 0 || !startsWith(key, prefix)) {
      prefix = key.slice(0, nameAt + (key[generationBytes] as number));
      tree = String.fromCharCode(...prefix.subarray(nameAt));
    }
    if (key.length === prefix.length) sink.clear(tree);
    else sink.put(tree, key.subarray(prefix.length), value.length === 0 ? null : value.subarray(1));
  }
}

function prefixOf(generation: number, tree: string): Buffer {
  const prefix = Buffer.alloc(nameAt + tree.length);
  prefix.writeUIntBE(generation, 0, generationBytes);
  prefix[generationBytes] = tree.length;
  prefix.write(tree, nameAt, "latin1");
  return prefix;
}

function startsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  for (let at = 0; at < prefix.length; at++) if (bytes[at] !== prefix[at]) return false;
  return true;
}
