/** Pools without Btrfs. Each call takes some time, in which its daemon may die. */
import type { Origin, Pool, PoolContents, Pools, PoolState, PoolUser, Space } from "@revoada/standby/internal/testing";
import type { Content } from "./history.ts";

/** What one pool has on its disk. */
export class StoredPool {
  state: PoolState = { term: 0, snapshots: [] };
  readonly live: Map<number, Content> = new Map();
  readonly snapshots: Map<string, Content> = new Map();
  readonly setAside: Content[] = [];

  get contents(): readonly Content[] {
    return [...this.live.values(), ...this.snapshots.values(), ...this.setAside];
  }
}

/** What outlasts a machine's daemon. */
export interface Disk {
  readonly pools: Map<string, StoredPool>;
  readonly users: Map<string, PoolUser>;
}

export interface PoolHooks {
  readonly delay: () => Promise<void>;
  /** Called when live or set-aside files have been deleted. */
  readonly onDeleted: (content: Content, pool: StoredPool) => void;
}

function found<Value>(value: Value | undefined, what: unknown): Value {
  if (value === undefined) throw new Error(`the pool lacks ${String(what)}`);
  return value;
}

class MemoryPool implements Pool {
  readonly #id: string;
  readonly #stored: StoredPool;
  readonly #hooks: PoolHooks;

  constructor(id: string, stored: StoredPool, hooks: PoolHooks) {
    this.#id = id;
    this.#stored = stored;
    this.#hooks = hooks;
  }

  async read(): Promise<PoolContents> {
    const { state, live, snapshots, setAside } = this.#stored;
    return {
      state: { ...state, snapshots: state.snapshots.filter((name) => snapshots.has(name)) },
      live: [...live.keys()].at(-1),
      setAside: setAside.map(String),
    };
  }

  async write(state: PoolState): Promise<void> {
    await this.#hooks.delay();
    this.#stored.state = state;
  }

  async createLive(since: number, { snapshot }: Origin): Promise<void> {
    await this.#hooks.delay();
    this.#stored.live.set(since, snapshot === undefined ? 0 : this.#snapshot(snapshot));
  }

  pathOf(since: number): string {
    return `/${this.#id}/${since}`;
  }

  async hasChanged(since: number, snapshot: string): Promise<boolean> {
    await this.#hooks.delay();
    return this.#live(since) !== this.#snapshot(snapshot);
  }

  async snapshot(since: number, name: string): Promise<void> {
    this.#stored.snapshots.set(name, this.#live(since));
    await this.#hooks.delay();
  }

  async deleteLive(since: number): Promise<void> {
    await this.#hooks.delay();
    this.#hooks.onDeleted(this.#live(since), this.#stored);
    this.#stored.live.delete(since);
  }

  async setAside(since: number): Promise<void> {
    await this.#hooks.delay();
    this.#stored.setAside.push(this.#live(since));
    this.#stored.live.delete(since);
  }

  async discardSetAside(): Promise<void> {
    this.#stored.setAside.length = 0;
  }

  async view(since: number): Promise<string> {
    return this.pathOf(since);
  }

  async prune(kept: readonly string[]): Promise<void> {
    for (const name of this.#stored.snapshots.keys()) if (!kept.includes(name)) this.#stored.snapshots.delete(name);
  }

  async *send(snapshot: string, parent: string | undefined): AsyncGenerator<Uint8Array, void> {
    yield Buffer.from(parent ?? "full");
    await this.#hooks.delay();
    yield Buffer.from(String(this.#snapshot(snapshot)));
  }

  /** An unfinished snapshot stays behind, as with Btrfs, and is empty. */
  async receive(snapshot: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.#stored.snapshots.has(snapshot)) throw new Error(`${snapshot} exists`);
    this.#stored.snapshots.set(snapshot, 0);
    const parts: string[] = [];
    for await (const chunk of chunks) parts.push(Buffer.from(chunk).toString());
    const [parent = "", content = "0"] = parts;
    if (parent !== "full") this.#snapshot(parent);
    await this.#hooks.delay();
    this.#stored.snapshots.set(snapshot, Number(content));
  }

  // Room is not simulated.
  async limit(): Promise<void> {}
  async commit(): Promise<void> {}
  async balance(): Promise<void> {}
  async *compact(): AsyncGenerator<number, void> {}
  async reclaim(): Promise<void> {}

  async space(): Promise<Space> {
    const bytes = Number.MAX_SAFE_INTEGER;
    return {
      capacityBytes: bytes,
      reservedBytes: 0,
      usedBytes: 0,
      pendingBytes: 0,
      freeBytes: bytes,
      metadataFreeBytes: bytes,
      spareBytes: bytes,
    };
  }

  async usedBytes(): Promise<number> {
    return 0;
  }

  #live(since: number): Content {
    return found(this.#stored.live.get(since), since);
  }

  #snapshot(name: string): Content {
    return found(this.#stored.snapshots.get(name), name);
  }
}

export function memoryPools({ pools, users }: Disk, hooks: PoolHooks): Pools {
  return {
    ids: async () => [...pools.keys()],
    refusal: async () => undefined,
    async create(id) {
      await hooks.delay();
      pools.set(id, new StoredPool());
    },
    async open(id) {
      await hooks.delay();
      const stored = pools.get(id);
      return stored && new MemoryPool(id, stored, hooks);
    },
    isSound: async () => true,
    close: async () => undefined,
    async remove(id) {
      await hooks.delay();
      const stored = pools.get(id);
      if (stored === undefined) return;
      for (const content of [...stored.live.values(), ...stored.setAside]) hooks.onDeleted(content, stored);
      pools.delete(id);
    },
    users: async () => [...users.values()],
    addUser: async (user) => void users.set(user.podUid, user),
    removeUser: async ({ podUid }) => void users.delete(podUid),
  };
}
