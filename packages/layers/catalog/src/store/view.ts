import type { StoreRange, StoreReader, StoreView } from "@revoada/fabric";
import { copyBytes } from "@revoada/utils";
import type { SortedEntry } from "../core/sorted-map.ts";
import { CatalogStoreClosedError } from "../errors.ts";
import { countOf, countStepsOf } from "./layer.ts";

/** Hands out copies of what a reader holds, until it is disposed of. */
export class CopyingReader implements StoreView {
  #reader: StoreReader | undefined;
  readonly #name: "view" | "transaction";
  readonly #onDispose: (() => void) | undefined;

  constructor(reader: StoreReader, name: "view" | "transaction", onDispose?: () => void) {
    this.#reader = reader;
    this.#name = name;
    this.#onDispose = onDispose;
  }

  get(tree: string, key: Uint8Array): Uint8Array | undefined {
    const found = this.source().get(tree, key);
    return found === undefined ? undefined : copyBytes(found);
  }

  peek(tree: string, key: Uint8Array): Uint8Array | undefined {
    return this.source().get(tree, key);
  }

  *range(tree: string, range?: StoreRange): Generator<SortedEntry<Uint8Array>, void, undefined> {
    for (const { key, value } of this.source().range(tree, range)) {
      yield { key: copyBytes(key), value: copyBytes(value) };
      this.source();
    }
  }

  peekRange(tree: string, range?: StoreRange): Iterable<SortedEntry<Uint8Array>> {
    return this.source().range(tree, range);
  }

  count(tree: string, range?: StoreRange): number {
    return countOf(this.source(), tree, range);
  }

  *countSteps(tree: string, range?: StoreRange): Generator<void, number, undefined> {
    for (const steps = countStepsOf(this.source(), tree, range); ;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      yield;
      this.source();
    }
  }

  trees(): readonly string[] {
    return this.source().trees();
  }

  dispose(): void {
    if (this.#reader === undefined) return;
    this.#reader = undefined;
    this.#onDispose?.();
  }

  /** Throws `CATALOG_STORE_CLOSED` after `dispose`. */
  protected source(): StoreReader {
    if (this.#reader === undefined) throw new CatalogStoreClosedError(this.#name);
    return this.#reader;
  }
}
