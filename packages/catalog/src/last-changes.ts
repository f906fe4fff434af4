import { decodeUtf8, resourcePrefixes } from "@revoada/fabric";

const maxPrefixes = 16_384;

/** The revision of the last change under each group, kind and namespace. Prefixes that are not tracked have not changed since `#floor`. */
export class LastChanges {
  /** By key prefix, least recently changed first. */
  readonly #revisions = new Map<string, number>();
  readonly #maxPrefixes: number;
  #floor: number;
  /** Consecutive changes in one namespace, which are entered together. */
  #run: { readonly prefixes: readonly Uint8Array[]; revision: number } | undefined;

  constructor(revision: number, limit: number = maxPrefixes) {
    this.#floor = revision;
    this.#maxPrefixes = limit;
  }

  /** Records a change. Revisions must not decrease. */
  add(key: Uint8Array, revision: number): void {
    const run = this.#run;
    const namespace = run?.prefixes[3];
    if (run !== undefined && namespace !== undefined && commonLength(key, namespace) === namespace.length) {
      run.revision = revision;
      return;
    }
    this.#endRun();
    this.#run = { prefixes: resourcePrefixes(key), revision };
  }

  /** Treats every key as changed at `revision`. */
  reset(revision: number): void {
    this.#run = undefined;
    this.#revisions.clear();
    this.#floor = revision;
  }

  /** The last change under the longest prefix that covers the whole range. Never earlier than the last change in the range. */
  within(start: Uint8Array, end: Uint8Array | undefined): number {
    this.#endRun();
    const common = end === undefined ? start : start.slice(0, commonLength(start, end));
    const covering = resourcePrefixes(common).at(-1) as Uint8Array;
    return this.#revisions.get(nameOf(covering)) ?? this.#floor;
  }

  #endRun(): void {
    if (this.#run === undefined) return;
    for (const name of this.#run.prefixes.map(nameOf)) {
      this.#revisions.delete(name);
      this.#revisions.set(name, this.#run.revision);
    }
    this.#run = undefined;
    if (this.#revisions.size <= this.#maxPrefixes) return;
    for (const [name, dropped] of this.#revisions) {
      this.#revisions.delete(name);
      this.#floor = Math.max(this.#floor, dropped);
      if (this.#revisions.size <= this.#maxPrefixes) return;
    }
  }
}

/** Prefixes that are not UTF-8 may share a name, which only makes their last change appear later. */
function nameOf(prefix: Uint8Array): string {
  return decodeUtf8(prefix, 0, prefix.length);
}

function commonLength(left: Uint8Array, right: Uint8Array): number {
  let length = 0;
  while (length < left.length && length < right.length && left[length] === right[length]) length += 1;
  return length;
}
