import { resourcePrefixes } from "@revoada/fabric/internal";
import { decodeUtf8 } from "@revoada/utils";
import { commonLength } from "./core/bytes.ts";
import type { KeySpan } from "./key-span.ts";
import { keyOf, type RevisionEvents } from "./recent-revisions.ts";

const maxPrefixes = 16_384;

/** The revision of the last change under each group, kind and namespace. Prefixes that are not tracked have not changed since `#floor`. */
export class LastChanges {
  /** By key prefix. Not kept in order of change, because deleting and re-adding one key slows a large `Map`. */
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
    if (this.#run !== undefined && this.#continuesRun(key)) {
      this.#run.revision = revision;
      return;
    }
    this.#endRun();
    this.#run = { prefixes: resourcePrefixes(key), revision };
  }

  /** Records the changes of a batch, whose keys are within `span`. */
  addAll(revisions: readonly RevisionEvents[], { first, last }: KeySpan): void {
    if (this.#continuesRun(first) && this.#continuesRun(last))
      return this.add(last, (revisions.at(-1) as RevisionEvents).revision);
    for (const { revision, events } of revisions) for (const event of events) this.add(keyOf(event), revision);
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

  #continuesRun(key: Uint8Array): boolean {
    const namespace = this.#run?.prefixes[3];
    return namespace !== undefined && commonLength(key, namespace) === namespace.length;
  }

  #endRun(): void {
    if (this.#run === undefined) return;
    for (const prefix of this.#run.prefixes) this.#revisions.set(nameOf(prefix), this.#run.revision);
    this.#run = undefined;
    if (this.#revisions.size > this.#maxPrefixes) this.#dropOldestQuarter();
  }

  #dropOldestQuarter(): void {
    const sorted = Float64Array.from(this.#revisions.values()).sort();
    this.#floor = Math.max(this.#floor, sorted[sorted.length >> 2] as number);
    for (const [name, revision] of this.#revisions) if (revision <= this.#floor) this.#revisions.delete(name);
  }
}

/** Prefixes that are not UTF-8 may share a name, which only makes their last change appear later. */
function nameOf(prefix: Uint8Array): string {
  return decodeUtf8(prefix, 0, prefix.length);
}
