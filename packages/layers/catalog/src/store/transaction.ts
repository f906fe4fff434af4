import type { StoreReader, StoreTransaction } from "@revoada/fabric";
import { checkStoreKey, checkTreeName } from "./check-key.ts";
import { CopyingReader } from "./view.ts";

/** Where a transaction writes. It copies what it is given; `null` deletes. */
export interface ChangeSink {
  put(tree: string, key: Uint8Array, value: Uint8Array | null): void;
  append?(tree: string, key: Uint8Array, value: Uint8Array): void;
  clear(tree: string): void;
}

/** Validates the writes of a transaction. `reader` must show what was written to `sink`. */
export class CheckedTransaction extends CopyingReader implements StoreTransaction {
  readonly copiesInput = true;
  readonly #sink: ChangeSink;

  constructor(reader: StoreReader, sink: ChangeSink) {
    super(reader, "transaction");
    this.#sink = sink;
  }

  put(tree: string, key: Uint8Array, value: Uint8Array): void {
    this.#checkTree(tree);
    checkStoreKey(key);
    this.#sink.put(tree, key, value);
  }

  append(tree: string, key: Uint8Array, value: Uint8Array): void {
    this.#checkTree(tree);
    checkStoreKey(key);
    if (this.#sink.append === undefined) this.#sink.put(tree, key, value);
    else this.#sink.append(tree, key, value);
  }

  delete(tree: string, key: Uint8Array): boolean {
    checkStoreKey(key);
    if (this.source().get(tree, key) === undefined) return false;
    this.#sink.put(tree, key, null);
    return true;
  }

  erase(tree: string, key: Uint8Array): void {
    this.#checkTree(tree);
    checkStoreKey(key);
    this.#sink.put(tree, key, null);
  }

  clear(tree: string): void {
    this.#checkTree(tree);
    this.#sink.clear(tree);
  }

  #checkTree(tree: string): void {
    this.source();
    checkTreeName(tree);
  }
}
