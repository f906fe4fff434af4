import { seededRandom } from "@revoada/fabric/memory";
import { futureRevision, type Twins } from "./twins.ts";
import { Choice, type Message } from "./wire.ts";

const bytes = (text: string): Buffer => Buffer.from(text, "latin1");
const choices = (...names: readonly string[]): readonly Choice[] => names.map((name, at) => new Choice(name, at));

/** Keys that differ only after 32 KiB. */
const long = "long/\0".repeat(5_500);
/** In order. Up to twelve items, Go's sort is stable; beyond that, etcd's order of ties is arbitrary. */
const keys = ["\0", "/a", "/a/b", "a", "a\0", "a\xff", long, `${long}\0`, `${long}b`, "\xff", "\xff\xff"].map(bytes);
const values = ["", "\0", "1", "10", "2", "\xc3\x28", "\xff", "x".repeat(2000)].map(bytes);
const sortOrders = choices("NONE", "ASCEND", "DESCEND");
const sortTargets = choices("KEY", "VERSION", "CREATE", "MOD", "VALUE");
const results = choices("EQUAL", "GREATER", "LESS", "NOT_EQUAL");
const targets = choices("VERSION", "CREATE", "MOD", "VALUE", "LEASE");
const filters = choices("NOPUT", "NODELETE");
/** No lease expires during a test. */
const ttlsSeconds = [1000, 5000, 86_400_000];

/** Keeps the writes of a transaction apart. etcd overlooks some overlaps, and panics on a few of those. */
interface Writable {
  readonly putKeys: Buffer[];
  readonly deleteKeys: readonly Buffer[];
}

/** Requests that a seed decides. */
export class Sequence {
  readonly #random: ReturnType<typeof seededRandom>;
  readonly #twins: Twins;
  readonly #leases = ["1", "9007199254740993", "9223372036854775807", "-7"];

  constructor(seed: number, twins: Twins) {
    this.#random = seededRandom(seed);
    this.#twins = twins;
  }

  /** Sends the next request. */
  async step(): Promise<void> {
    const twins = this.#twins;
    const steps: readonly (readonly [weight: number, step: () => Promise<unknown>])[] = [
      [24, () => twins.call("kv/put", this.#put(this.#key()))],
      [24, () => twins.call("kv/range", this.#range())],
      [4, () => twins.call("kv/deleterange", { ...this.#span(), ...this.#flags(0.5, "prev_kv") })],
      [24, () => twins.call("kv/txn", this.#txn(this.#writable(), 0))],
      [6, () => twins.call("lease/grant", { ID: this.#lease(), TTL: this.#pick(ttlsSeconds) })],
      [1, async () => (this.#leases[4] = await twins.grant(this.#pick(ttlsSeconds)))],
      [2, () => twins.call("lease/revoke", { ID: this.#lease() })],
      [3, () => twins.call("lease/timetolive", { ID: this.#lease(), ...this.#flags(0.7, "keys") })],
      [2, () => twins.call("lease/keepalive", { ID: this.#lease() })],
      [1, () => twins.call("lease/leases", {})],
      [2, () => twins.compact(this.#revision())],
      [4, () => twins.watch(this.#watch())],
      [1, () => (twins.watchIds.length > 0 ? twins.cancel(this.#pick(twins.watchIds)) : twins.drain())],
      [1, () => twins.replay({ start_revision: this.#pastRevision(), ...this.#flags(0.5, "prev_kv") })],
    ];
    await this.#pick(steps.flatMap(([weight, step]) => Array.from({ length: weight }, () => step)))();
  }

  #below(bound: number): number {
    return Math.floor(this.#random.float() * bound);
  }

  #chance(share: number): boolean {
    return this.#random.float() < share;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)] as Item;
  }

  /** Keeps each field with a probability. */
  #some(share: number, fields: Message): Message {
    return Object.fromEntries(Object.entries(fields).filter(() => this.#chance(share)));
  }

  #flags(share: number, ...names: readonly string[]): Message {
    return this.#some(share, Object.fromEntries(names.map((name) => [name, true])));
  }

  #key(): Buffer {
    return this.#chance(0.01) ? bytes("") : this.#pick(keys);
  }

  #lease(): string {
    return this.#pick(this.#leases);
  }

  #pastRevision(): number {
    return Math.max(1, this.#twins.revision - this.#below(this.#pick([3, 20])));
  }

  #revision(): number {
    return this.#chance(0.85) ? this.#pastRevision() : this.#pick([0, -1, futureRevision]);
  }

  /** One key, all keys from one, or a range, which may be empty or inverted. Never an end of no bytes, which etcd misreads. */
  #span(): Message {
    const [low, high] = [this.#pick(keys), this.#pick(keys)].sort((a, b) => a.compare(b));
    if (this.#chance(0.05)) return { key: high, range_end: low };
    return this.#pick([{ key: this.#key() }, { key: low, range_end: bytes("\0") }, { key: low, range_end: high }]);
  }

  #range(): Message {
    return {
      ...this.#span(),
      ...this.#flags(0.3, "serializable"),
      ...this.#flags(0.15, "keys_only", "count_only"),
      ...this.#some(0.35, {
        limit: this.#below(6) - 1,
        sort_order: this.#pick(sortOrders),
        sort_target: this.#pick(sortTargets),
      }),
      ...this.#some(0.25, { revision: this.#revision() }),
      ...this.#some(0.1, {
        min_mod_revision: this.#revision(),
        max_mod_revision: this.#revision(),
        min_create_revision: this.#revision(),
        max_create_revision: this.#revision(),
      }),
    };
  }

  #put(key: Buffer): Message {
    return {
      key,
      ...(this.#chance(0.1) ? { ignore_value: true } : { value: this.#pick(values) }),
      ...(this.#chance(0.1) ? { ignore_lease: true } : this.#some(0.3, { lease: this.#lease() })),
      ...this.#flags(0.4, "prev_kv"),
      ...this.#flags(0.01, "ignore_value", "ignore_lease"),
    };
  }

  #compare(): Message {
    const target = this.#pick(targets);
    const operands = [
      { version: this.#below(4) },
      { create_revision: this.#revision() },
      { mod_revision: this.#revision() },
      { value: this.#pick(values) },
      { lease: this.#pick(["0", this.#lease()]) },
    ];
    return {
      ...(this.#chance(0.7) ? { key: this.#key() } : this.#span()),
      target,
      result: this.#pick(results),
      // etcd takes a missing operand, or that of another target, for zero.
      ...(this.#chance(0.9) ? operands[target.number] : this.#pick([{}, ...operands])),
    };
  }

  #writable(): Writable {
    const putKeys = [...keys];
    return { putKeys, deleteKeys: putKeys.splice(this.#below(keys.length), 3) };
  }

  #txn(writable: Writable, depth: number): Message {
    const branch = (): readonly Message[] =>
      Array.from({ length: this.#below(5 - depth) }, () => this.#operation(writable, depth));
    const compare = Array.from({ length: this.#below(3) }, () => this.#compare());
    return { compare, success: branch(), failure: branch() };
  }

  #operation(writable: Writable, depth: number): Message {
    const { putKeys, deleteKeys } = writable;
    if (depth < 2 && this.#chance(0.2)) return { request_txn: this.#txn(writable, depth + 1) };
    if (putKeys.length > 0 && this.#chance(0.4)) {
      const key = this.#pick(putKeys);
      // A key that stays may be put twice, which is an error unless the branches exclude each other.
      if (this.#chance(0.7)) putKeys.splice(putKeys.indexOf(key), 1);
      return { request_put: this.#put(key) };
    }
    if (this.#chance(0.7)) return { request_range: this.#range() };
    const range_end = Buffer.concat([...deleteKeys.slice(-1), bytes("\0")]);
    return { request_delete_range: { key: this.#pick(deleteKeys), ...this.#some(0.5, { range_end, prev_kv: true }) } };
  }

  #watch(): Message {
    return {
      ...this.#span(),
      ...this.#flags(0.4, "prev_kv", "fragment", "progress_notify"),
      ...this.#some(0.5, { start_revision: this.#chance(0.9) ? this.#pastRevision() : -1 }),
      ...this.#some(0.3, { watch_id: 1 + this.#below(6) }),
      filters: filters.filter(() => this.#chance(0.2)),
    };
  }
}
