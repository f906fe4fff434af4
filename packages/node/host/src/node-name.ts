import { hostname } from "node:os";
import {
  type Catalog,
  type Clock,
  FabricError,
  isFabricError,
  type Logger,
  type NodeId,
  type ReadOptions,
} from "@revoada/fabric";
import type { ClusterMember } from "@revoada/formation";
import { nameKey, NameLostError, takeoverAfterMs } from "@revoada/formation/internal";
import { ignore, mapAsync, shellWord, sleepAligned, waitAtMost } from "@revoada/utils";
import type { DataDirectory } from "./data-directory/data-directory.ts";
import { NameChangedError, NodeFailedError, stopAndReset } from "./errors.ts";
import { defaultNodeName } from "./faces/cluster-nodes.ts";
import type { CoreOptions } from "./options.ts";

const checkMs = 500;
/** A node that reached the leader less than this long ago cannot have lost its name. */
const confirmedForMs = takeoverAfterMs - 5_000;
const claimEveryMs = 5_000;
/** How long a call of the agent waits for the confirmation of the name. */
const confirmationWaitMs = 5_000;

/** The name that a node runs under. */
export interface NodeName {
  readonly value: string;
  /** False until the cluster has accepted it, as at the first start after an upgrade. */
  readonly isStored: boolean;
}

/** The stored name, else the configured one, else the default. Throws `NODE_NAME_CHANGED` if a member is configured with another name. */
export async function chooseName(
  { config, data, logger }: { readonly config: CoreOptions; readonly data: DataDirectory; readonly logger: Logger },
  node: { readonly id: NodeId; readonly isMember: boolean },
): Promise<NodeName> {
  const stored = await data.readName();
  const value = config.name ?? stored ?? defaultNodeName(hostname(), node.id);
  if (stored !== undefined && stored !== value) {
    if (node.isMember) throw new NameChangedError(stored, value, data.paths.directory);
    logger.warn("this machine had another name; claims that are bound to it do not find their volumes", {
      name: value,
      before: stored,
    });
  }
  return { value, isStored: node.isMember && stored !== undefined };
}

/** Stops a voter that was removed in its seat. */
export function removedWhileDead(name: string, directory: string): FabricError {
  const message = `this node was removed while it was dead: run revoada reset --data-dir ${shellWord(directory)}, which keeps the volumes, and join with --name ${name}`;
  return new NodeFailedError("CLUSTER_NAME_LOST", message);
}

export interface NameKeeperOptions {
  readonly cluster: ClusterMember;
  readonly data: DataDirectory;
  readonly id: NodeId;
  readonly name: NodeName;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  /** The node must stop. */
  readonly onRefused: (error: FabricError) => void;
}

/** Has the cluster confirm and commit a node's name, and notices when another machine takes it over. */
export class NameKeeper {
  readonly #options: NameKeeperOptions;
  #confirmation = Promise.withResolvers<void>();
  /** When the last successful claim was sent, by the monotonic clock. */
  #claimedMs: number | undefined;

  constructor(options: NameKeeperOptions) {
    this.#options = options;
    // Gossip counts for a member without a committed name, so a name that was never accepted is not published.
    if (options.name.isStored) this.#publish();
    void this.#run();
  }

  /**
   * Holds back an agent's reads, writes and watches while the name may be another machine's: after a start, and after a long time without a leader.
   * A call that waits for a few seconds rejects with a retryable `RAFT_NO_QUORUM`.
   */
  guard(catalog: Catalog): Catalog {
    const guarded = <T>(options: ReadOptions | undefined, call: () => Promise<T>): Promise<T> =>
      options?.consistency === "stale" || this.#isConfirmed() ? call() : this.#awaitConfirmation().then(call);
    return {
      ...catalog,
      get: (key, options) => guarded(options, () => catalog.get(key, options)),
      range: (request, options) => guarded(options, () => catalog.range(request, options)),
      txn: (transaction, options) => guarded(undefined, () => catalog.txn(transaction, options)),
      watch: (request) =>
        mapAsync(catalog.watch(request), (batch) =>
          this.#isConfirmed() ? batch : this.#awaitConfirmation().then(() => batch),
        ),
    };
  }

  #ageMs(): number {
    return this.#options.clock.monotonicMs() - (this.#claimedMs ?? Number.NEGATIVE_INFINITY);
  }

  #isConfirmed(): boolean {
    return this.#ageMs() < confirmedForMs;
  }

  async #awaitConfirmation(): Promise<void> {
    const { clock, signal } = this.#options;
    await waitAtMost(confirmationWaitMs, this.#confirmation.promise, { clock, signal });
    if (!this.#isConfirmed())
      throw new FabricError("RAFT_NO_QUORUM", "no leader has confirmed the name of this node", { retryable: true });
  }

  #publish(): void {
    this.#options.cluster.gossip().set(nameKey, this.#options.name.value);
  }

  async #run(): Promise<void> {
    const { cluster, id, name, clock, logger, signal } = this.#options;
    const names = cluster.names();
    while (!signal.aborted) {
      try {
        if (this.#ageMs() >= claimEveryMs || names.of(id) !== name.value) await this.#claim();
      } catch (error) {
        if (isFabricError(error, "CLUSTER_NAME_TAKEN", "CLUSTER_NAME_LOST")) return this.#refused(error);
        logger.debug("failed to confirm the name of this node", { error });
      }
      await names.refresh().catch((error: unknown) => logger.debug("names not fetched", { error }));
      await sleepAligned(checkMs, { clock, signal });
    }
  }

  async #claim(): Promise<void> {
    const { cluster, data, name, signal } = this.#options;
    const isStarting = this.#claimedMs === undefined;
    const askedMs = await cluster.names().claim(name.value, { isStarting, signal });
    if (isStarting) {
      if (!name.isStored) await data.writeName(name.value);
      this.#publish();
    }
    this.#claimedMs = askedMs;
    this.#confirmation.resolve();
    this.#confirmation = Promise.withResolvers();
  }

  async #refused(refusal: FabricError): Promise<void> {
    const { cluster, data, id, name, signal, logger, onRefused } = this.#options;
    if (signal.aborted) return;
    const names = cluster.names();
    await names.refresh().catch(ignore("the known names are used"));
    // This node's replica may not have the removal yet. A removal and a takeover share one code on the wire, so only the text tells them apart.
    if (names.isRemoved(id) || refusal.message.includes(new NameLostError(name.value, "removal").message)) {
      return onRefused(removedWhileDead(name.value, data.paths.directory));
    }
    const isDisplaced = refusal.code === "CLUSTER_NAME_LOST";
    const committed = isDisplaced ? undefined : names.of(id);
    if (committed !== undefined && committed !== name.value) {
      await data.writeName(committed).catch((cause: unknown) => logger.warn("failed to store the name", { cause }));
      return onRefused(new NameChangedError(committed, name.value, data.paths.directory));
    }
    const advice =
      isDisplaced || name.isStored
        ? `${stopAndReset(data.paths.directory)}, which keeps the volumes, and join with another --name`
        : "start this node with another --name";
    onRefused(new NodeFailedError(refusal.code, `${refusal.message}: ${advice}`));
  }
}
