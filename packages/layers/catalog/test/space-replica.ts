import { catalog, type CatalogFront, type CatalogMachine, catalogMachine, memoryStore } from "@revoada/catalog";
import type {
  ApplyContext,
  DiskRoom,
  KeySpace,
  MachineStore,
  SpaceBatch,
  SpaceOperation,
  SpaceOutcome,
  SpaceRange,
  Term,
} from "@revoada/fabric";
import { keySpace } from "@revoada/fabric/key-space";
import { type VirtualClock, virtualClock } from "@revoada/fabric/memory";
import { onTestFinished } from "vitest";
import { put as plainPut, text } from "./support.ts";

export const all: SpaceRange = { key: text(""), end: text("") };

export function put(key: string, lease?: bigint, value: Uint8Array = text("1")): SpaceOperation {
  return { type: "put", key: text(key), value, lease };
}

export function write(space: KeySpace, ...then: SpaceOperation[]): Promise<SpaceOutcome> {
  return space.txn({ compare: [], then, else: [] });
}

export interface Replica {
  readonly clock: VirtualClock;
  readonly store: MachineStore;
  readonly machine: CatalogMachine;
  readonly follower: { readonly store: MachineStore };
  readonly front: CatalogFront;
  readonly space: KeySpace;
  readonly log: readonly Uint8Array[];
  readonly gossip: { isUpgraded: boolean; hasTrees: boolean };
  readonly room: { level: DiskRoom["level"]; reserveBytes: number; burstBytes: number };
  readonly writeOwn: () => Promise<unknown>;
  /** Compacts the catalog. */
  readonly compact: () => Promise<void>;
  /** Another catalog on the store, with nothing in memory. It does not lead. */
  readonly reader: () => CatalogFront;
}

/** A leader, and a follower that applies the same commands without results, and restarts before each. The leader tidies only while its clock runs. */
export function replica(options: { hasTrees?: boolean; hasFollower?: boolean; store?: MachineStore } = {}): Replica {
  const { hasTrees = true, hasFollower = true, store = memoryStore() } = options;
  const clock = virtualClock();
  const machine = catalogMachine();
  const follower = { store: memoryStore() };
  const log: Uint8Array[] = [];
  const gossip = { isUpgraded: true, hasTrees };
  const room: Replica["room"] = { level: "ok", reserveBytes: 0, burstBytes: Infinity };
  const term = 1 as Term;
  const open = (leads: boolean): CatalogFront =>
    catalog({
      clock,
      store,
      machine,
      leadership: {
        term: () => (leads ? term : undefined),
        confirm: async () => term,
        onChange: () => () => {},
        ask: async (bytes) => bytes,
      },
      mayUseSpaces: () => gossip.isUpgraded,
      mayUseSpaceTrees: () => gossip.hasTrees,
      diskRoom: () => room,
      readBarrier: async () => {},
      async propose(command) {
        const context = { index: log.push(command), term, writable: true } as ApplyContext;
        if (hasFollower)
          follower.store.transact((transaction) =>
            catalogMachine().applyAll?.(transaction, [{ command, context }], "none"),
          );
        const result = store.transact((transaction) => machine.apply(transaction, command, context));
        machine.committed();
        return result;
      },
    });
  const front = open(true);
  onTestFinished(() => front.close());
  return {
    clock,
    store,
    machine,
    follower,
    front,
    log,
    gossip,
    room,
    space: keySpace(front, "one", clock),
    writeOwn: () => front.txn({ compare: [], then: [plainPut("own", "1")], else: [] }),
    compact: () => clock.run(front.compact(front.revision())),
    reader: () => open(false),
  };
}

/** The batches up to the newest revision. */
export async function history(space: KeySpace, fromRevision: number, range: SpaceRange = all): Promise<SpaceBatch[]> {
  const watch = space.watch({ ...range, fromRevision, previous: true, signal: new AbortController().signal });
  watch.requestProgress();
  const batches: SpaceBatch[] = [];
  for await (const batch of watch) {
    if (batch.type === "progress") break;
    batches.push(batch);
  }
  return batches;
}
