import { hostname } from "node:os";
import { nameKey, type Cluster } from "@revoada/cluster";
import { FabricError, isFabricError, type Catalog, type Clock, type Logger, type NodeId } from "@revoada/fabric";
import { sleep } from "@revoada/workload";
import type { NodeConfig } from "../config/config.ts";
import type { DataDirectory } from "../data-directory/data-directory.ts";
import { NameChangedError, NodeFailedError } from "../errors.ts";
import { defaultNodeName } from "../faces/cluster-nodes.ts";

const checkMs = 500;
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
  { config, data, logger }: { readonly config: NodeConfig; readonly data: DataDirectory; readonly logger: Logger },
  node: { readonly id: NodeId; readonly isMember: boolean },
): Promise<NodeName> {
  const stored = await data.readName();
  const value = config.name ?? stored ?? defaultNodeName(hostname(), node.id);
  if (stored !== undefined && stored !== value) {
    if (node.isMember) throw new NameChangedError(stored, value);
    logger.warn("this machine had another name; claims that are bound to it do not find their volumes", {
      name: value,
      before: stored,
    });
  }
  return { value, isStored: node.isMember && stored !== undefined };
}

export interface NameKeeperOptions {
  readonly cluster: Cluster;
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
  readonly #confirmed = Promise.withResolvers<void>();
  #isConfirmed = false;

  constructor(options: NameKeeperOptions) {
    this.#options = options;
    // Members of older releases believe gossip, so a name that was never accepted is not published.
    if (options.name.isStored) this.#publish();
    void this.#run();
  }

  /** Resolves once the cluster has confirmed the name. Rejects with a retryable `RAFT_NO_QUORUM` after a few seconds. */
  async confirmed(): Promise<void> {
    if (this.#isConfirmed) return;
    const { clock, signal } = this.#options;
    await Promise.race([this.#confirmed.promise, sleep(confirmationWaitMs, { clock, signal })]);
    if (!this.#isConfirmed)
      throw new FabricError("RAFT_NO_QUORUM", "no leader has confirmed the name of this node", { retryable: true });
  }

  /** Holds back the lists and writes of an agent until the name is confirmed. They need a leader anyway. */
  guard(catalog: Catalog): Catalog {
    return {
      ...catalog,
      range: (request, options) =>
        this.#isConfirmed || options?.consistency === "stale"
          ? catalog.range(request, options)
          : this.confirmed().then(() => catalog.range(request, options)),
      txn: (transaction, options) =>
        this.#isConfirmed
          ? catalog.txn(transaction, options)
          : this.confirmed().then(() => catalog.txn(transaction, options)),
    };
  }

  #publish(): void {
    this.#options.cluster.running().membership.set(nameKey, this.#options.name.value);
  }

  async #run(): Promise<void> {
    const { cluster, clock, logger, signal } = this.#options;
    const { names } = cluster.running();
    while (!signal.aborted) {
      try {
        await this.#check();
      } catch (error) {
        if (isFabricError(error, "CLUSTER_NAME_TAKEN", "CLUSTER_NAME_LOST")) return this.#refused(error);
        logger.debug("failed to confirm the name of this node", { error: String(error) });
      }
      await names.refresh().catch((error: unknown) => logger.debug("names not fetched", { error: String(error) }));
      await sleep(checkMs, { clock, signal });
    }
  }

  async #check(): Promise<void> {
    const { cluster, data, id, name, signal } = this.#options;
    const { names } = cluster.running();
    if (this.#isConfirmed && names.of(id) === name.value) return;
    await names.claim(name.value, { isStarting: !this.#isConfirmed, signal });
    if (this.#isConfirmed) return;
    if (!name.isStored) await data.writeName(name.value);
    this.#publish();
    this.#isConfirmed = true;
    this.#confirmed.resolve();
  }

  async #refused(refusal: FabricError): Promise<void> {
    const { cluster, data, id, name, signal, logger, onRefused } = this.#options;
    if (signal.aborted) return;
    const isDisplaced = refusal.code === "CLUSTER_NAME_LOST";
    const { names } = cluster.running();
    await names.refresh().catch(() => undefined);
    const committed = isDisplaced ? undefined : names.of(id);
    if (committed !== undefined && committed !== name.value) {
      await data.writeName(committed).catch((cause: unknown) => logger.warn("failed to store the name", { cause }));
      return onRefused(new NameChangedError(committed, name.value));
    }
    const advice =
      isDisplaced || name.isStored
        ? "run revoada reset, which keeps the volumes, and join with another --name"
        : "start this node with another --name";
    onRefused(new NodeFailedError(refusal.code, `${refusal.message}: ${advice}`));
  }
}
