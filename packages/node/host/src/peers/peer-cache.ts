import type { Address, Clock, Formation, Logger, Membership, NodeId } from "@revoada/fabric";
import { loadPeers, type Peers, savePeers } from "../data-directory/peers-file.ts";

/** Batches updates into one write. */
const saveDelayMs = 200;

/** Persists peer addresses as hints for the next start. */
export class PeerCache {
  readonly #path: string;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #peers: Map<NodeId, readonly Address[]>;
  #changed = false;
  #cancel: (() => void) | undefined;
  #saving: Promise<void> = Promise.resolve();

  private constructor(path: string, clock: Clock, logger: Logger, peers: Peers) {
    this.#path = path;
    this.#clock = clock;
    this.#logger = logger;
    this.#peers = new Map(peers);
  }

  static async open(path: string, clock: Clock, logger: Logger): Promise<PeerCache> {
    return new PeerCache(path, clock, logger, await loadPeers(path));
  }

  entries(): ReadonlyMap<NodeId, readonly Address[]> {
    return this.#peers;
  }

  addressesOf(id: NodeId): readonly Address[] {
    return this.#peers.get(id) ?? [];
  }

  learn(id: NodeId, addresses: readonly Address[]): void {
    if (addresses.length === 0 || this.#peers.get(id)?.join(" ") === addresses.join(" ")) return;
    this.#peers.set(id, [...addresses]);
    this.#saveLater();
  }

  forget(id: NodeId): void {
    if (this.#peers.delete(id)) this.#saveLater();
  }

  /**
   * Tracks gossip until the signal aborts. Gossip drops a member that has been silent for a day. Its address stays, or after a restart the two would
   * not find each other.
   */
  async follow(
    membership: Membership,
    formation: () => Pick<Formation, "nodes" | "tombstones">,
    signal: AbortSignal,
  ): Promise<void> {
    for (const id of formation().tombstones) this.forget(id);
    try {
      for await (const change of membership.changes({ signal })) {
        if (change.type === "snapshot")
          for (const member of change.view.members.values()) this.#learnOther(change.view.self, member);
        else if (change.type === "changed") this.#learnOther(membership.view().self, change.member);
        else if (!formation().nodes.has(change.id)) this.forget(change.id);
      }
    } catch (error) {
      if (!signal.aborted) this.#logger.warn("the peer cache stopped", { error });
    }
  }

  /** Flushes pending changes. Best effort. */
  async save(): Promise<void> {
    this.#cancel?.();
    this.#cancel = undefined;
    await this.#saving;
    if (!this.#changed) return;
    this.#changed = false;
    this.#saving = savePeers(this.#path, this.#peers).catch((error: unknown) => {
      this.#logger.warn("the peers file could not be written", { error });
    });
    await this.#saving;
  }

  #learnOther(self: NodeId, member: { readonly id: NodeId; readonly addresses: readonly Address[] }): void {
    if (member.id !== self) this.learn(member.id, member.addresses);
  }

  #saveLater(): void {
    this.#changed = true;
    this.#cancel ??= this.#clock.schedule(saveDelayMs, () => {
      this.#cancel = undefined;
      void this.save();
    });
  }
}
