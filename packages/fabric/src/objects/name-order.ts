/*
 * Reads the resources of one kind alphabetically. Their keys prefix each part with its length, so only names of one length are stored in that order.
 * Merging these runs makes the cost of a page depend on the number of different lengths, not on the number of resources.
 */
import { encodeUtf8 } from "../util/bytes.ts";
import type { ResourceRef, ResourceSelector } from "./resource.ts";
import { findResourceRef, resourceRange } from "./resource-key.ts";
import type { CatalogEntry, RangeRequest, RangeResult } from "../seams/catalog.ts";

/** Reads at a fixed revision. */
type ReadRange = (request: RangeRequest) => Promise<Pick<RangeResult, "entries" | "more">>;

interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

interface NamedEntry {
  readonly ref: ResourceRef;
  readonly entry: CatalogEntry;
}

/** A run reads this many entries first, and then twice as many each time. A namespace with no more is read at once. */
const firstBatch = 32;
const maxBatch = 512;
/** Bounds a read per requested entry, so that a page of large resources does not read far ahead in every run. */
const bytesPerEntry = 4_096;
/** Above every length and every character of a key. */
const highestByte = 255;

/** Yields the resources that follow `after`, by namespace and name. The selector must have a group and a kind. */
export async function* inNameOrder(
  read: ReadRange,
  selector: ResourceSelector,
  after: ResourceRef | undefined,
): AsyncGenerator<NamedEntry, void, undefined> {
  const firstNamespace = after?.namespace ?? "";
  const namespaces =
    selector.namespace === undefined
      ? namespacesFrom(read, resourceRange(selector).start, firstNamespace)
      : [selector.namespace].filter((namespace) => namespace >= firstNamespace);
  for await (const namespace of namespaces) {
    const range = resourceRange({ ...selector, namespace });
    const from = after !== undefined && namespace === firstNamespace ? `${after.name}\0` : "";
    const { entries, more } = await read({ ...range, limit: firstBatch, maxBytes: firstBatch * bytesPerEntry });
    if (more) {
      const runs = (await runsFrom(read, range.start, from)).map((run) => entriesOf(read, run));
      yield* merge(runs, ({ ref }) => ref.name);
    } else {
      const rest = resourcesOf(entries).filter(({ ref }) => ref.name >= from);
      yield* rest.toSorted((one, other) => (one.ref.name < other.ref.name ? -1 : 1));
    }
  }
}

async function* namespacesFrom(
  read: ReadRange,
  prefix: Uint8Array,
  from: string,
): AsyncGenerator<string, void, undefined> {
  const runs = (await runsFrom(read, prefix, from)).map((run) => namespacesOf(read, prefix, run));
  yield* merge(runs, (namespace) => namespace);
}

/** For each length of the part after `prefix`, the range of the keys in which that part is not below `from`. */
async function runsFrom(read: ReadRange, prefix: Uint8Array, from: string): Promise<readonly KeyRange[]> {
  const bound = encodeUtf8(from);
  const runs: KeyRange[] = [];
  for (let length = 0; length < highestByte; length++) {
    const key = await firstKey(read, { start: join(prefix, [length]), end: join(prefix, [highestByte]) });
    if (key === undefined) break;
    length = key[prefix.length] as number;
    const part = bound.length > length ? [...bound.subarray(0, length), highestByte] : bound;
    runs.push({ start: join(prefix, [length, ...part]), end: join(prefix, [length + 1]) });
  }
  return runs;
}

async function* namespacesOf(
  read: ReadRange,
  prefix: Uint8Array,
  { start, end }: KeyRange,
): AsyncGenerator<string, void, undefined> {
  for (let key = await firstKey(read, { start, end }); key !== undefined;) {
    const ref = findResourceRef(key);
    if (ref !== undefined) yield ref.namespace ?? "";
    const namespaceEnd = prefix.length + 1 + (key[prefix.length] as number);
    const next = ref === undefined ? join(key, [0]) : join(key.slice(0, namespaceEnd), [highestByte]);
    key = await firstKey(read, { start: next, end });
  }
}

async function* entriesOf(read: ReadRange, range: KeyRange): AsyncGenerator<NamedEntry, void, undefined> {
  for (let { start } = range, limit = firstBatch; ; limit = Math.min(2 * limit, maxBatch)) {
    const { entries, more } = await read({ start, end: range.end, limit, maxBytes: limit * bytesPerEntry });
    for (const resource of resourcesOf(entries)) yield resource;
    if (!more) return;
    start = join((entries.at(-1) as CatalogEntry).key, [0]);
  }
}

/** Merges sorted sources whose items have distinct texts. */
async function* merge<Item>(
  sources: readonly AsyncIterator<Item, void>[],
  textOf: (item: Item) => string,
): AsyncGenerator<Item, void, undefined> {
  /** The next item of each source, the lowest last. */
  const heads: { readonly source: AsyncIterator<Item, void>; readonly item: Item }[] = [];
  const advance = async (source: AsyncIterator<Item, void>): Promise<void> => {
    const step = await source.next();
    if (step.done === true) return;
    const text = textOf(step.value);
    heads.splice(heads.findLastIndex(({ item }) => textOf(item) > text) + 1, 0, { source, item: step.value });
  };
  await Promise.all(sources.map(advance));
  for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
    yield head.item;
    await advance(head.source);
  }
}

async function firstKey(read: ReadRange, range: KeyRange): Promise<Uint8Array | undefined> {
  return (await read({ ...range, limit: 1, keysOnly: true })).entries[0]?.key;
}

function resourcesOf(entries: readonly CatalogEntry[]): readonly NamedEntry[] {
  return entries.flatMap((entry) => {
    const ref = findResourceRef(entry.key);
    return ref === undefined ? [] : { ref, entry };
  });
}

function join(prefix: Uint8Array, rest: Iterable<number>): Uint8Array {
  return Uint8Array.from([...prefix, ...rest]);
}
