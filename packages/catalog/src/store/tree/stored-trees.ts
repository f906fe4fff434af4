import type { StoreRange, StoreReader } from "@revoada/fabric";
import type { SortedEntry } from "../../core/sorted-map.ts";
import type { ChangeSink } from "../transaction.ts";
import type { Directory } from "./header.ts";
import { journalTree, replayJournal } from "./journal.ts";
import type { NodeFile } from "./node-file.ts";
import { countRecords, type TreeRoot, walkRecords } from "./read-tree.ts";
import { RecordFinder } from "./record-finder.ts";

/** Reads one state of a store's file. Gives views into its nodes; that of `get` is valid only until the next call. */
export class StoredTrees implements StoreReader {
  readonly generation: number;
  readonly #nodes: NodeFile;
  readonly #finders = new Map<string, RecordFinder>();
  readonly #directory: Map<string, TreeRoot>;
  readonly #journal: TreeRoot | undefined;

  constructor(nodes: NodeFile, generation: number, directory: Directory, leaves: Pick<NodeFile, "read"> = nodes) {
    this.#journal = directory.get(journalTree);
    this.#directory = new Map(directory);
    this.#directory.delete(journalTree);
    for (const [tree, root] of this.#directory) this.#finders.set(tree, new RecordFinder(nodes, leaves, root));
    this.#nodes = nodes;
    this.generation = generation;
  }

  /** Replays the changes that are not in the trees yet. */
  replayJournal(sink: ChangeSink): void {
    replayJournal(walkRecords(this.#nodes, this.#journal, {}, false), sink);
  }

  get(tree: string, key: Uint8Array): Uint8Array | undefined {
    return this.#finders.get(tree)?.get(key);
  }

  *range(tree: string, range: StoreRange = {}): Generator<SortedEntry<Uint8Array>, void, undefined> {
    const { limit = Number.POSITIVE_INFINITY, reverse = false } = range;
    let left = limit;
    if (left <= 0) return;
    for (const record of walkRecords(this.#nodes, this.#directory.get(tree), range, reverse)) {
      yield record;
      if (--left <= 0) return;
    }
  }

  count(tree: string, range: StoreRange = {}): number {
    return countRecords(this.#nodes, this.#directory.get(tree), range);
  }

  trees(): readonly string[] {
    return [...this.#directory.keys()].toSorted();
  }
}
