import type { StoreReplacement } from "@revoada/fabric";
import { CatalogStoreClosedError } from "../errors.ts";
import { checkStoreKey, checkTreeName } from "./check-key.ts";
import { Memtable, type MemtableImage } from "./memtable.ts";

export interface ReplacementDependencies {
  /** Throws if the store is closed. */
  check(): void;
  fill(image: MemtableImage): Promise<void>;
  commit(): Promise<void>;
  abandon(): Promise<void>;
  /** Called once: another replacement may begin. */
  ended(): void;
}

/** Bytes that are held before they are written. */
const bufferBytes = 4 * 1_048_576;

/** Writes new trees next to the current ones, then switches to them with one header write. */
export class FileReplacement implements StoreReplacement {
  readonly #store: ReplacementDependencies;
  #table = new Memtable();
  #isOver = false;

  constructor(store: ReplacementDependencies) {
    this.#store = store;
  }

  put(tree: string, key: Uint8Array, value: Uint8Array): void {
    this.#check();
    checkStoreKey(key);
    checkTreeName(tree);
    this.#table.put(tree, key, value);
  }

  async drained(): Promise<void> {
    this.#check();
    if (this.#table.usedBytes >= bufferBytes) await this.#fill();
  }

  async commit(): Promise<void> {
    this.#check();
    await this.#fill();
    this.#isOver = true;
    await this.#store.commit().finally(() => this.#store.ended());
  }

  async abandon(): Promise<void> {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#table.free();
    await this.#store.abandon().finally(() => this.#store.ended());
  }

  async #fill(): Promise<void> {
    if (this.#table.isEmpty) return;
    const image = this.#table.image();
    this.#table.free();
    this.#table = new Memtable();
    try {
      await this.#store.fill(image);
    } catch (error) {
      // The replacement is now incomplete.
      await this.abandon();
      throw error;
    }
  }

  #check(): void {
    if (this.#isOver) throw new CatalogStoreClosedError("replacement");
    this.#store.check();
  }
}
