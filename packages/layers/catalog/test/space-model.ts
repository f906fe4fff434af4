import { deepStrictEqual } from "node:assert";
import {
  isFabricError,
  type KeySpace,
  type MachineStore,
  type SpaceCompare,
  type SpaceOperation,
  type SpaceRange,
  type SpaceTransaction,
} from "@revoada/fabric";
import { keySpace } from "@revoada/fabric/key-space";
import { memorySpace, seededRandom } from "@revoada/fabric/memory";
import { all, history, put, type Replica, replica, write } from "./space-replica.ts";
import { text } from "./support.ts";

const shortKeys = ["a", "a\0", "b", "m/", "m/150", "m/2", "m/300x", "m0", "z"];
/** Around the lengths at which the index cuts a key. */
const longKeys = [
  ...[885, 895, 896, 897, 1_792, 1_793].map((length) => "l".repeat(length)),
  `${"l".repeat(896)}\0`,
  `${"l".repeat(896)}z`,
  `${"l".repeat(895)}z${"\0".repeat(1_000)}`,
];
const leases = [1n, -1n];
/** Such a key costs 4, so a few hundred make a long range. */
const padding = "p".repeat(770);

/** Sends the same random requests to a replica and to a space in memory. */
class Comparison {
  readonly #replica: Replica;
  readonly #model: KeySpace;
  readonly #random: ReturnType<typeof seededRandom>;
  #keys = shortKeys;

  constructor(seed: number, store: MachineStore) {
    this.#replica = replica({ hasTrees: false, store });
    this.#model = memorySpace({ clock: this.#replica.clock });
    this.#random = seededRandom(seed);
  }

  async run(rounds: number): Promise<void> {
    const { gossip, space, store, follower, compact } = this.#replica;
    for (let round = 0; round < rounds; round++) {
      gossip.hasTrees = round >= 6;
      for (let count = this.#random.pick([1, 3, 6]); count > 0; count--) await this.#write();
      await this.#read();
      if (round % 7 === 0) await store.flush();
      if (round % 10 < 9 || (await space.status()).historyBytes === undefined) continue;
      if (round > rounds / 2) this.#keys = [...shortKeys, ...longKeys];
      await compact();
      await this.#write();
      await this.#dropHistory(this.#random.pick([0, 1, 8, 100]));
    }
    for (const tree of store.trees()) deepStrictEqual([...follower.store.range(tree)], [...store.range(tree)]);
    await this.#same((one) => write(one, { type: "delete", ...all }));
    await this.#same((one) => write(one, put("last")));
    await this.#dropHistory(0);
    const left = (tree: string): number => [...store.range(`catalog/0/${tree}`, { start: text("one") })].length;
    deepStrictEqual([left("space-index"), left("space-events")], [2, 1], "only the status and the last key are left");
  }

  async #same(call: (one: KeySpace) => Promise<unknown>, space = this.#replica.space): Promise<void> {
    const outcome = (one: KeySpace): Promise<unknown> =>
      call(one).catch((error) => {
        if (isFabricError(error)) return error.code;
        throw error;
      });
    deepStrictEqual(await this.#replica.clock.run(outcome(space)), await outcome(this.#model));
  }

  async #dropHistory(kept: number): Promise<void> {
    const { revision } = await this.#model.status();
    await this.#same((one) => one.dropHistory!(Math.max(0, revision - kept), { physical: true }));
    await this.#same((one) => one.status());
  }

  #write(): Promise<void> {
    const random = this.#random;
    const id = random.pick(leases);
    const lease = random.pick([id, undefined]);
    const length = random.pick([20, 140, 140, 530]);
    const transaction = this.#transaction(1);
    const transact = (one: KeySpace): Promise<unknown> => one.txn(transaction);
    return this.#same(
      random.pick<typeof transact>([
        transact,
        transact,
        transact,
        transact,
        (one) => write(one, ...Array.from({ length }, (_, at) => put(`m/${at}${padding}`, lease))),
        (one) => one.grant({ id, ttlMs: 9e9 }),
        (one) => one.revoke(id).then(() => one.grant({ id, ttlMs: 9e9 })),
      ]),
    );
  }

  async #read(): Promise<void> {
    const random = this.#random;
    const { revision: newest, compactedRevision } = await this.#model.status();
    const revision = Math.max(1, newest - random.pick([0, 1, 2, 5, 11]));
    const range = this.#range();
    const query = { ...range, revision, limit: random.pick([undefined, 0, 2]), keysOnly: random.pick([true, false]) };
    const id = random.pick(leases);
    await this.#same((one) => one.range({ ...all, revision, limit: 0 }));
    await this.#same((one) => one.range(query));
    await this.#same((one) => one.leaseKeys(id));
    using cold = this.#replica.reader();
    const watched = random.pick([this.#replica.space, keySpace(cold, "one", this.#replica.clock)]);
    // A replica that remembers which ranges were touched lets a quiet watch start below the floor.
    const oldest = watched === this.#replica.space ? compactedRevision : compactedRevision - 1;
    await this.#same((one) => history(one, Math.max(revision, oldest), range), watched);
  }

  #key(): string {
    return this.#random.pick([...this.#keys, `m/1${padding}`, `m/99${padding}`]);
  }

  #range(): SpaceRange {
    return { key: text(this.#key()), end: this.#random.pick([undefined, text(""), text(this.#key()), text("m0")]) };
  }

  #transaction(depth: number): SpaceTransaction {
    const random = this.#random;
    const steps = (): SpaceOperation[] => Array.from({ length: random.pick([1, 1, 2, 4]) }, () => this.#step(depth));
    const condition: SpaceCompare = random.pick<SpaceCompare>([
      { ...this.#range(), target: "version", is: random.pick(["<", ">"] as const), value: random.pick([0, 3]) },
      { ...this.#range(), target: "value", is: "=", value: text("1") },
    ]);
    return { compare: random.pick([[], [condition]]), then: steps(), else: steps() };
  }

  #step(depth: number): SpaceOperation {
    const random = this.#random;
    const flag = random.pick([true, false]);
    const limit = random.pick([undefined, undefined, undefined, 0, 2, 135]);
    const type = random.pick(["put", "put", "put", "get", "get", "delete", depth > 0 ? "txn" : "delete"] as const);
    if (type === "txn") return { type, ...this.#transaction(depth - 1) };
    if (type !== "put") return { type, ...this.#range(), limit, previous: flag, keysOnly: flag };
    const value = random.pick([text("1"), text("1"), text("22"), text(""), "keep" as const]);
    return {
      type,
      key: text(this.#key()),
      value,
      lease: random.pick([undefined, undefined, ...leases]),
      previous: flag,
    };
  }
}

/** Begins in the first format, and moves into trees under the writes. Throws at the first difference. */
export function compareWithModel(seed: number, rounds: number, store: MachineStore): Promise<void> {
  return new Comparison(seed, store).run(rounds);
}
