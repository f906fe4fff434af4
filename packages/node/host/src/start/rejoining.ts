import { isFabricError, type JoinToken } from "@revoada/fabric";
import { type ClusterMember, joinCluster } from "@revoada/formation";
import { JoinRefusedError } from "@revoada/formation/internal";
import { Mutex, sleep, sleepOrThrow } from "@revoada/utils";
import type { NodeFile } from "../data-directory/node-file.ts";
import { OtherClusterError, stopAndReset } from "../errors.ts";
import { advertisedAddresses } from "../peers/addresses.ts";
import { joinTimeoutMs, learnPeers } from "./joining.ts";
import type { PreparedNode, PrepareOptions } from "./prepared-node.ts";

export interface RejoinerOptions extends Pick<PrepareOptions, "config" | "clock" | "logger" | "signal"> {
  readonly cluster: ClusterMember;
  readonly node: PreparedNode;
  readonly save: (change: Partial<NodeFile>) => Promise<void>;
}

/** How long a node looks for its cluster before it turns to the voters of a token. */
const searchMs = 10_000;
const pollMs = 250;
const retryMs = 5_000;

/** Brings a running node back into its cluster with a token. It keeps its key, its name and its whole directory. */
export class Rejoiner {
  readonly #options: RejoinerOptions;
  readonly #mutex = new Mutex();

  constructor(options: RejoinerOptions) {
    this.#options = options;
  }

  /**
   * Joins if the cluster has forgotten this node, or if it finds no member. Resolves with false, and leaves the token unused, if there is no need.
   * Rejects as `joinCluster` does, and with `NODE_OTHER_CLUSTER`.
   */
  async rejoin(token: JoinToken): Promise<boolean> {
    const { node, config } = this.#options;
    if (token.clusterId !== node.file.cluster)
      throw new OtherClusterError(config.directory, node.file.cluster, token.clusterId);
    return this.#mutex.run(async () => {
      if (!(await this.#needsToken(token))) return false;
      await this.#join(token);
      return true;
    });
  }

  /** The same for the token of a start, which is often years old. Tries until there is no need or the cluster refuses. Never rejects. */
  async offer(token: JoinToken): Promise<void> {
    const { cluster, logger, signal } = this.#options;
    while (!signal.aborted) {
      try {
        if ((await this.rejoin(token)) || !this.#isAlone()) return;
      } catch (error) {
        if (signal.aborted || cluster.isRemoved()) return;
        const isRefused = isFabricError(error, "JOIN_REFUSED", "CLUSTER_NAME_TAKEN");
        // Some member has answered a forgotten node. If the token's voters do not, it is out of date.
        const isFinal = isRefused ? !error.retryable : cluster.exclusion() === "forgotten";
        if (isFinal) return logger.warn("cannot rejoin with the given token", { error });
        logger.debug("cannot rejoin yet", { error });
      }
      await sleep(retryMs, this.#options);
    }
  }

  #isAlone(): boolean {
    const { cluster } = this.#options;
    const { self, members } = cluster.gossip().view();
    const hearsOthers = members.values().some(({ id, status }) => id !== self && status === "alive");
    return cluster.replica().consensus.status().role !== "leader" && !hearsOthers;
  }

  async #needsToken({ voters }: JoinToken): Promise<boolean> {
    const { cluster, node, clock } = this.#options;
    const untilMs = clock.monotonicMs() + searchMs;
    while (cluster.exclusion() === undefined) {
      if (!this.#isAlone()) return false;
      if (clock.monotonicMs() >= untilMs) return voters.some((id) => id !== node.file.node);
      await sleepOrThrow(pollMs, this.#options);
    }
    if (cluster.isRemoved())
      throw new JoinRefusedError(
        `this node was removed: ${stopAndReset(this.#options.config.directory)}, and join again`,
      );
    return true;
  }

  async #join(token: JoinToken): Promise<void> {
    const { cluster, node, config, save, logger, signal } = this.#options;
    const { attestor, transport, discovery } = node;
    const { storeId, generation, zone, version } = node.origin;
    const joined = await joinCluster({
      attestor,
      transport,
      token: { ...token, voters: token.voters.filter((id) => id !== transport.localId) },
      name: node.name.value,
      storeId,
      generation,
      zone,
      version,
      addresses: advertisedAddresses(config.advertise, transport.listening()),
      addressesOf: (voter) => discovery.addressesOf(voter),
      signal: AbortSignal.any([signal, AbortSignal.timeout(joinTimeoutMs)]),
    });
    cluster.sealedChain().takeWhole(joined.chain);
    await learnPeers(node, joined);
    for (const { id } of joined.peers) transport.redial(id);
    await save({ chain: joined.chain });
    logger.info("rejoined the cluster with a token");
  }
}
