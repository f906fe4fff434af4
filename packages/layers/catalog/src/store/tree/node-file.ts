import { applyMask } from "./deletion-mask.ts";
import { checksumOf, DamagedNodeError, type NodeRef, TreeNode } from "./node.ts";

/** Read access to a store's file. */
export interface ReadableFile {
  /** Fills `target` from `at` on and returns how many bytes there were. */
  read(target: Uint8Array, at: number): number;
}

interface Cached {
  readonly node: TreeNode;
  readonly born: number;
  readonly mask: number;
  used: boolean;
}

/** Reads nodes, verifies each against its reference, and caches them. */
export class NodeFile {
  readonly #file: ReadableFile;
  /** The capacity of the cache. A lower value takes effect when the next node is cached. */
  cacheBytes: number;
  /** By file offset, oldest first. */
  readonly #cached = new Map<number, Cached>();
  #bytes = 0;
  readonly #onDamage: (damage: DamagedNodeError) => Error;

  /** `onDamage` returns the error to throw for a damaged node. */
  constructor(file: ReadableFile, cacheBytes: number, onDamage = (damage: DamagedNodeError): Error => damage) {
    this.#onDamage = onDamage;
    this.#file = file;
    this.cacheBytes = cacheBytes;
  }

  /** Throws if the node is unreadable or fails its checksum. */
  read(ref: NodeRef): TreeNode {
    const found = this.#cached.get(ref.at);
    if (found !== undefined && found.born === ref.born && found.mask === ref.mask) {
      found.used = true;
      return found.node;
    }
    const node = this.readUncached(ref);
    this.#keep(ref, node);
    return node;
  }

  /** Caches a node, replacing any other at its offset. */
  #keep({ at, born, mask }: NodeRef, node: TreeNode): void {
    const replaced = this.#cached.get(at);
    if (replaced !== undefined) this.#drop(at, replaced);
    this.#cached.set(at, { node, born, mask, used: false });
    this.#bytes += node.heldBytes;
    if (this.#bytes > this.cacheBytes) this.#evict();
  }

  /** Reads a node into `room`, where it fits. */
  readUncached({ at, length, check, mask, count }: NodeRef, room?: Uint8Array): TreeNode {
    const bytes = room === undefined || room.length < length ? new Uint8Array(length) : room.subarray(0, length);
    let read: number;
    try {
      read = this.#file.read(bytes, at);
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause);
      throw this.#onDamage(new DamagedNodeError(`${length} bytes at ${at} cannot be read: ${reason}`, { cause }));
    }
    if (read !== length || checksumOf(bytes) !== check)
      throw this.#onDamage(new DamagedNodeError(`checksum mismatch in ${length} bytes at offset ${at}`));
    if (mask !== 0) applyMask(bytes, mask, count);
    return new TreeNode(bytes);
  }

  /** Second-chance eviction. */
  #evict(): void {
    // Evicts in bulk, because each new iterator of a Map has to skip the deleted entries at its start.
    const targetBytes = 0.95 * this.cacheBytes;
    for (const [at, cached] of this.#cached) {
      if (this.#bytes <= targetBytes || this.#cached.size === 1) return;
      if (cached.used) {
        cached.used = false;
        this.#cached.delete(at);
        this.#cached.set(at, cached);
      } else this.#drop(at, cached);
    }
  }

  #drop(at: number, { node }: Cached): void {
    this.#cached.delete(at);
    this.#bytes -= node.heldBytes;
  }
}
