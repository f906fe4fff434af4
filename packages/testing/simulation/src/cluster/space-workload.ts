import { type Catalog, FabricError, isFabricError, type KeySpace, type SpaceOperation } from "@revoada/fabric";
import { keySpace } from "@revoada/fabric/key-space";
import { encodeUtf8 } from "@revoada/utils";
import { require } from "../violation.ts";
import { checkWrites, type WriteRecord } from "./history.ts";
import type { ActorOptions, SimulatedNode } from "./node.ts";
import { definiteErrors } from "./workload.ts";

const decoder = new TextDecoder();

const owner = "simulated";
const thinkMs = 300;
const call = { timeoutMs: 5000 };
const everything = { key: new Uint8Array(0), end: new Uint8Array(0) };
const keys = ["a", "b", "c", "d".repeat(2000)];
const bulk = { key: encodeUtf8("bulk/"), end: encodeUtf8("bulk0") };
const bulkKeys = 300;

/**
 * A client that puts, deletes ranges, lets leases expire and compacts in a key space, and a watcher that asks another node each time. In the end, the
 * watcher must have seen every write once, and its events must add up to the state of each replica.
 */
export class SpaceWorkload {
  readonly #options: ActorOptions;
  readonly #writes: WriteRecord[] = [];
  readonly #watching = new AbortController();
  /** From the watcher's events: the revision of each written value, and that of each live key. */
  readonly #revisionOf = new Map<string, number>();
  readonly #live = new Map<string, number>();
  #seen = 1;
  #isStopped = false;
  #isBusy = false;

  constructor(options: ActorOptions) {
    this.#options = options;
  }

  start(): void {
    this.#again();
    this.#watch().catch(this.#options.onViolation);
  }

  stop(): void {
    this.#isStopped = true;
  }

  isQuiet(): boolean {
    return !this.#isBusy;
  }

  /** Waits until all leases have expired, the space is tidy and the watcher has caught up. Then checks what it saw. */
  async finish(node: SimulatedNode): Promise<void> {
    const { clock } = this.#options;
    const space = this.#spaceOf(node);
    for (let round = 0; ; round += 1) {
      const { leases, revision } = await clock.run(space.status());
      if (leases === 0 && this.#seen === revision) break;
      require(round < 60, "watch-complete", () => `the watcher is at ${this.#seen} of ${revision}, ${leases} leases`);
      await clock.advanceAsync(1000);
    }
    await clock.run(Promise.resolve(space.dropHistory?.(this.#seen, { physical: true })));
    this.#watching.abort();
    checkWrites("the key space", this.#writes, { revisionOf: this.#revisionOf, last: this.#seen });
  }

  async checkReplica(node: SimulatedNode): Promise<void> {
    const { entries } = await this.#options.clock.run(this.#spaceOf(node).range(everything, { consistency: "stale" }));
    const isEqual =
      entries.length === this.#live.size &&
      entries.every(({ key, modRevision }) => this.#live.get(decoder.decode(key)) === modRevision);
    require(isEqual, "nothing-lost", () => `the key space of ${node.id} differs from what its watcher saw`);
  }

  #spaceOf(node: SimulatedNode): KeySpace {
    return keySpace(node.catalog(), owner, this.#options.clock);
  }

  #again(): void {
    const { clock, random, nodes } = this.#options;
    this.#isBusy = false;
    clock.schedule(thinkMs * (0.5 + random.float()), () => {
      if (this.#isStopped) return;
      const node = random.pick(nodes);
      if (!node.isUp()) return this.#again();
      this.#isBusy = true;
      void (random.chance(0.05) ? this.#compact(node) : this.#write(node)).finally(() => this.#again());
    });
  }

  #compact(node: SimulatedNode): Promise<void> {
    return node.whileUp(async () => {
      await this.#spaceOf(node).dropHistory?.(this.#seen, call);
      this.#options.totals.spaceCompactions += 1;
    });
  }

  #write(node: SimulatedNode): Promise<void> {
    const { random, totals } = this.#options;
    const write: WriteRecord = { key: random.pick(keys), value: `value-${this.#writes.length}`, outcome: "pending" };
    this.#writes.push(write);
    const lease = random.chance(0.2) ? BigInt(this.#writes.length) : undefined;
    const then: SpaceOperation[] = [{ type: "put", key: encodeUtf8(write.key), value: encodeUtf8(write.value), lease }];
    const extra = random.below(25);
    if (extra === 0) {
      for (let index = 0; index < bulkKeys; index += 1)
        then.push({
          type: "put",
          key: encodeUtf8(`bulk/${random.below(2)}/${index}`),
          value: new Uint8Array(0),
          lease,
        });
    } else if (extra === 1) then.push({ type: "delete", ...bulk });
    return node.whileUp(
      async () => {
        const space = this.#spaceOf(node);
        if (lease !== undefined) await space.grant({ id: lease, ttlMs: 2000 }, call);
        const { revision } = await space.txn({ compare: [], then, else: [] }, call);
        if (write.outcome !== "pending") return;
        write.outcome = "acknowledged";
        write.revision = revision;
        totals.spaceWrites += 1;
      },
      (error) => (write.outcome = isFabricError(error, ...definiteErrors) ? "refused" : "unknown"),
    );
  }

  readonly #askAnyNode: NonNullable<Catalog["askSpace"]> = async (...request) => {
    const node = this.#options.random.pick(this.#options.nodes);
    let answer: Uint8Array | undefined;
    if (node.isUp()) await node.whileUp(async () => void (answer = await node.catalog().askSpace?.(...request)));
    if (answer !== undefined) return answer;
    throw new FabricError("CATALOG_NO_REPLICA", `${node.id} did not answer`, { retryable: true });
  };

  async #watch(): Promise<void> {
    const space = keySpace({ askSpace: this.#askAnyNode }, owner, this.#options.clock);
    for await (const batch of space.watch({ ...everything, fromRevision: 2, signal: this.#watching.signal })) {
      const { type, revision } = batch;
      const isInOrder =
        type === "events" ? revision === this.#seen + 1 : type === "progress" && revision === this.#seen;
      require(isInOrder, "watch-complete", () => `the key space sent ${type} at ${revision} after ${this.#seen}`);
      if (type !== "events") continue;
      this.#seen = revision;
      for (const event of batch.events) {
        if (event.type === "put") this.#sawPut(decoder.decode(event.entry.key), decoder.decode(event.entry.value));
        else
          require(this.#live.delete(decoder.decode(event.key)), "exactly-once", () =>
            `${revision} deletes an absent key`);
      }
    }
  }

  #sawPut(key: string, value: string): void {
    this.#live.set(key, this.#seen);
    if (value === "") return;
    require(!this.#revisionOf.has(value), "exactly-once", () => `the key space has ${value} twice`);
    this.#revisionOf.set(value, this.#seen);
  }
}
