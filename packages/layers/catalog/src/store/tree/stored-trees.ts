import type { StoreRange, StoreReader } from "@revoada/fabric";
import type { SortedEntry } from "../../core/sorted-map.ts";
import type { ChangeSink } from "../transaction.ts";
import type { Directory } from "./header.ts";
import { journalTree, replayJournal } from "./journal.ts";
import type { NodeFile } from "./node-file.ts";
import { countRecords, type TreeRoot, walkRecords } from "./read-tree.ts";
import { RecordFinder } from "./record-finder.ts";

/** Reads one state of a store's file. Returns views into its nodes, which are valid only until the next `get` or the next entry of their range. */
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
    replayJournal(walkRecords(this.#nodes, this.#journal, {}), sink);
  }

  get(tree: string, key: Uint8Array): Uint8Array | undefined {
    return this.#finders.get(tree)?.get(key);
  }

  range(tree: string, range: StoreRange = {}): Iterable<SortedEntry<Uint8Array>> {
    return walkRecords(this.#nodes, this.#directory.get(tree), range);
  }

  count(tree: string, range: StoreRange = {}): number {
    return countRecords(this.#nodes, this.#directory.get(tree), range);
  }

  trees(): readonly string[] {
    return [...this.#directory.keys()].toSorted();
  }
}
