import type { StoreRange, StoreReader } from "@revoada/fabric";
import { compareBytes } from "@revoada/utils";
import type { SortedEntry, SortedRange } from "../core/sorted-map.ts";

/** `null` marks a deletion. */
type Changes = IterableIterator<SortedEntry<Uint8Array | null>>;

/** The changes that a layer has for one tree. */
export interface LayerTree {
  /** True if it hides everything below it. */
  readonly cleared: boolean;
  entries(range: SortedRange): Changes;
}

/** Changes on top of other layers or of the file. */
export interface Layer {
  /** `null` if the layer hides the key, `undefined` if the layers below decide. */
  get(tree: string, key: Uint8Array): Uint8Array | null | undefined;
  tree(name: string): LayerTree | undefined;
  names(): Iterable<string>;
}

/** Counts the keys of a range, by scanning if the reader has no faster way. */
export function countOf(reader: StoreReader, tree: string, range: StoreRange = {}): number {
  if (reader.count !== undefined) return reader.count(tree, range);
  let count = 0;
  for (const _ of reader.range(tree, range)) count += 1;
  return count;
}

/** {@link countOf}, in steps if the reader supports them. */
export function* countStepsOf(
  reader: StoreReader,
  tree: string,
  range?: StoreRange,
): Generator<void, number, undefined> {
  return reader.countSteps === undefined ? countOf(reader, tree, range) : yield* reader.countSteps(tree, range);
}

const changesPerStep = 256;

/** Reads a layer on top of another reader. Returns views, not copies. */
export class LayeredReader implements StoreReader {
  readonly #layer: Layer;
  readonly #base: StoreReader;

  constructor(layer: Layer, base: StoreReader) {
    this.#layer = layer;
    this.#base = base;
  }

  get(tree: string, key: Uint8Array): Uint8Array | undefined {
    const found = this.#layer.get(tree, key);
    return found === undefined ? this.#base.get(tree, key) : (found ?? undefined);
  }

  range(tree: string, range: StoreRange = {}): Iterable<SortedEntry<Uint8Array>> {
    const top = this.#layer.tree(tree);
    const changes = top?.entries(range);
    const first = changes && nextOf(changes);
    if (changes === undefined || first === undefined) return top?.cleared === true ? [] : this.#base.range(tree, range);
    const below = top?.cleared === true ? [] : this.#base.range(tree, { ...range, limit: Number.POSITIVE_INFINITY });
    return merge(first, changes, below[Symbol.iterator](), range);
  }

  count(tree: string, range?: Pick<StoreRange, "start" | "end">): number {
    for (const steps = this.countSteps(tree, range); ;) {
      const step = steps.next();
      if (step.done === true) return step.value;
    }
  }

  /** Takes the count of the base and corrects it for each change in the range. */
  *countSteps(tree: string, range: Pick<StoreRange, "start" | "end"> = {}): Generator<void, number, undefined> {
    const top = this.#layer.tree(tree);
    const isCleared = top?.cleared === true;
    let count = isCleared ? 0 : yield* countStepsOf(this.#base, tree, range);
    let changes = 0;
    for (const { key, value } of top?.entries(range) ?? []) {
      const existed = !isCleared && this.#base.get(tree, key) !== undefined;
      count += Number(value !== null) - Number(existed);
      if (++changes % changesPerStep === 0) yield;
    }
    return count;
  }

  trees(): readonly string[] {
    const names = new Set([...this.#base.trees(), ...this.#layer.names()]);
    return [...names].filter((name) => [...this.range(name, { limit: 1 })].length > 0).toSorted();
  }
}

/** Merges two sorted sources. Of equal keys the one from `top` wins. `first` was already taken from `top`. */
function* merge(
  first: SortedEntry<Uint8Array | null>,
  top: Changes,
  below: Iterator<SortedEntry<Uint8Array>>,
  { reverse = false, limit = Number.POSITIVE_INFINITY }: StoreRange,
): Generator<SortedEntry<Uint8Array>, void, undefined> {
  const direction = reverse ? -1 : 1;
  let upper: typeof first | undefined = first;
  let lower = nextOf(below);
  for (let left = limit; left > 0;) {
    const order = upper === undefined ? 1 : lower === undefined ? -1 : direction * compareBytes(upper.key, lower.key);
    const entry = order <= 0 ? upper : lower;
    if (entry === undefined) return;
    if (entry.value !== null) {
      yield entry as SortedEntry<Uint8Array>;
      if (--left === 0) return;
    }
    if (order <= 0) upper = nextOf(top);
    if (order >= 0) lower = nextOf(below);
  }
}

function nextOf<T>(iterator: Iterator<T>): T | undefined {
  const step = iterator.next();
  return step.done === true ? undefined : step.value;
}
