import { catalog, type CatalogFront, catalogMachine, memoryStore } from "@revoada/catalog";
import { LeaseNotLeaderError } from "@revoada/catalog/internal";
import {
  FabricError,
  type ClusterId,
  type Clock,
  type Leadership,
  type LogIndex,
  type Revision,
  type Term,
} from "@revoada/fabric";
import type { VirtualHost } from "@revoada/fabric/internal";
import { sleep } from "@revoada/utils";
import type { Network } from "./network.ts";

const clusterId = "0".repeat(64) as ClusterId;
const slowCommitMs = 1_000;

/** The current leader. */
export interface Leader {
  readonly name: string;
  readonly host: VirtualHost;
  readonly front: CatalogFront;
}

/**
 * A model of the replicated log: a command commits on all replicas if the leader of the latest term has a majority.
 * Leases use the production code on the leader's clock.
 */
export class SharedLog {
  readonly #network: Network;
  readonly #store = memoryStore();
  readonly #machine = catalogMachine();
  readonly #listeners = new Set<() => void>();
  /** The term in which each master believes it leads. A partitioned one learns late that it was deposed. */
  readonly #believed = new Map<string, Term>();
  /** The commit time of each revision, oldest first. */
  readonly #revisions: { readonly atMs: number; readonly revision: Revision }[] = [];
  readonly #time: Clock;
  #leader: Leader | undefined;
  #index = 0;
  #term = 0 as Term;
  /** While above 0, a commit takes a second. Reads and renewals need no disk. */
  slowDisks = 0;
  /** A read-only catalog. */
  readonly reader: CatalogFront;

  constructor(network: Network, time: Clock) {
    this.#network = network;
    this.#time = time;
    this.#machine.restored(this.#store);
    this.reader = catalog({
      machine: this.#machine,
      store: this.#store,
      clock: time,
      readBarrier: async () => undefined,
      propose: async () => {
        throw new LeaseNotLeaderError();
      },
    });
  }

  get leader(): Leader | undefined {
    return this.#leader;
  }

  /** The leader that a machine can ask now. */
  leaderFor(name: string): Leader | undefined {
    const leader = this.#leader;
    if (leader === undefined || !this.#network.hasMajority(leader.name)) return undefined;
    return this.#network.isOpen(name, leader.name) ? leader : undefined;
  }

  /** True while new entries reach a machine. One that is cut from the leader gets none, as a replica would not. */
  isFollowedBy(name: string): boolean {
    if (this.#leader !== undefined && this.#network.isPathCut(name, this.#leader.name)) return false;
    return this.#network.hasMajority(name) || this.leaderFor(name) !== undefined;
  }

  /** The newest revision that a replica knew at a time. */
  revisionAt(atMs: number): Revision {
    return this.#revisions.findLast((one) => one.atMs <= atMs)?.revision ?? this.reader.revision();
  }

  /** Makes the catalog of a process that may lead. */
  frontOf(name: string, clock: Clock): CatalogFront {
    const leadership: Leadership = {
      term: () => this.#believed.get(name),
      onChange: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
      confirm: async () => {
        await this.#roundTrip(name, clock);
        return this.#term;
      },
      ask: async () => {
        throw new LeaseNotLeaderError();
      },
    };
    return catalog({
      machine: this.#machine,
      store: this.#store,
      clock,
      leadership,
      readBarrier: () => this.#roundTrip(name, clock),
      propose: async (command) => {
        if (this.slowDisks > 0) await sleep(slowCommitMs, { clock });
        await this.#roundTrip(name, clock);
        return this.#apply(command);
      },
    });
  }

  /** Makes another master the leader. */
  elect(leader: Leader): void {
    this.#term = (this.#term + 1) as Term;
    this.#leader = leader;
    this.#believed.set(leader.name, this.#term);
    for (const listener of this.#listeners) listener();
  }

  /** Announces the leader to the masters that can reach it. */
  spread(isListening: (name: string) => boolean): void {
    const leader = this.#leader;
    for (const name of this.#believed.keys()) {
      const isReached = leader !== undefined && this.#network.isOpen(leader.name, name) && isListening(name);
      if (isReached && name !== leader.name) this.#believed.delete(name);
    }
    for (const listener of this.#listeners) listener();
  }

  /** The process of a master has ended. */
  forget(name: string): void {
    this.#believed.delete(name);
    if (this.#leader?.name === name) this.#leader = undefined;
  }

  /** Simulates a quorum round that confirms leadership. */
  async #roundTrip(name: string, clock: Clock): Promise<void> {
    await sleep(1, { clock });
    if (this.#leader?.name !== name) throw new LeaseNotLeaderError();
    if (!this.#network.hasMajority(name))
      throw new FabricError("RAFT_NO_QUORUM", "the leader has no majority", { retryable: true });
  }

  #apply(command: Uint8Array): Uint8Array {
    this.#index += 1;
    const context = { clusterId, index: this.#index as LogIndex, term: this.#term, timeMs: 0, writable: true };
    const result = this.#store.transact((transaction) => this.#machine.apply(transaction, command, context));
    this.#machine.committed();
    this.#revisions.push({ atMs: this.#time.monotonicMs(), revision: this.reader.revision() });
    if (this.#revisions.length > 1_000) this.#revisions.splice(0, 500);
    return result;
  }
}
