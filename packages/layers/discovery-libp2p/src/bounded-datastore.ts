import { MemoryDatastore } from "datastore-core/memory";
import { Key, type Pair, type Query } from "interface-datastore";
import { FabricError } from "@revoada/fabric";

class DatastoreFullError extends FabricError {
  constructor(limit: number) {
    super("DISCOVERY_STORE_FULL", `the DHT store is full: it holds ${limit} records`, { retryable: true });
  }
}

/** An in-memory datastore for libp2p with at most `limit` DHT records and, so that those cannot crowd out peers, `limit` other entries. */
export class BoundedDatastore extends MemoryDatastore {
  readonly #limit: number;
  readonly #dhtKeys = new Set<string>();
  readonly #otherKeys = new Set<string>();

  constructor(limit: number) {
    super();
    this.#limit = limit;
  }

  override put(key: Key, value: Uint8Array): Key | Promise<Key> {
    const name = key.toString();
    const keys = this.#keysFor(key);
    if (!keys.has(name) && keys.size >= this.#limit) throw new DatastoreFullError(this.#limit);
    keys.add(name);
    return super.put(key, value);
  }

  override delete(key: Key): void | Promise<void> {
    this.#keysFor(key).delete(key.toString());
    return super.delete(key);
  }

  /** Filters by prefix first. The base class builds a `Key` for every entry, on every provider lookup. */
  override async *_all({ prefix = "" }: Query): AsyncGenerator<Pair> {
    for (const keys of [this.#dhtKeys, this.#otherKeys]) {
      for (const name of keys) {
        if (!name.startsWith(prefix)) continue;
        const key = new Key(name);
        yield { key, value: await this.get(key) };
      }
    }
  }

  #keysFor(key: Key): Set<string> {
    return key.toString().startsWith("/dht/") ? this.#dhtKeys : this.#otherKeys;
  }
}
