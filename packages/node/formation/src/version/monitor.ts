/** Raises the cluster version, and refuses members that are too old for it. */
import type { Clock, Consensus, Formation, Logger, Membership, NodeId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import {
  committedVersionOf,
  oldestPeerVersion,
  ownVersion,
  sleep,
  versionKeys,
  versionOfMember,
  versionOfRelease,
} from "@revoada/utils";
import { ReleaseTooOldError } from "../errors.ts";
import { publishKey } from "../gossip-keys.ts";
import { nameKey } from "../join/name-rules.ts";
import { encodeVersionCommand } from "../machine/cluster-version.ts";
import { sealEnvelope } from "../machine/envelope.ts";
import type { ClusterMachine } from "../machine/machine.ts";
import { openResult } from "../machine/result.ts";

export interface VersionMonitorOptions {
  readonly machine: Pick<ClusterMachine, "formation">;
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "propose">;
  readonly membership: Pick<Membership, "view" | "set">;
  readonly formation: () => Formation;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** How long a starting node listens for members that may run an old release. */
const gossipWaitMs = 2_000;
const gossipPollMs = 50;
const commitTimeoutMs = 10_000;

/** Keeps the committed cluster version at the lowest version among the members. */
export class VersionMonitor {
  readonly #options: VersionMonitorOptions;
  #refused: readonly NodeId[] = [];
  #published: number | undefined;

  constructor(options: VersionMonitorOptions) {
    this.#options = options;
  }

  /** Gossips the version of this node's replica, if it has changed. */
  publish(): void {
    const committed = this.#committed();
    if (committed === this.#published) return;
    this.#published = committed;
    publishKey(this.#options.membership, versionKeys.committed, String(committed ?? ""));
  }

  /**
   * Rejects with `CLUSTER_RELEASE_TOO_OLD` if this node starts into a cluster that runs an unsupported release. Call it before the log starts.
   *
   * Once a version is committed, an old member is the one that is out of place, and must not keep the others from starting.
   */
  async refuseOldCluster(): Promise<void> {
    const { membership, formation, clock } = this.#options;
    const joinedEarly = [...formation().nodes]
      .filter(([, { version }]) => (versionOfRelease(version) ?? ownVersion) < oldestPeerVersion)
      .map(([id]) => id);
    for (const untilMs = clock.monotonicMs() + gossipWaitMs; ; await sleep(gossipPollMs, { clock })) {
      const { members } = membership.view();
      const gossiped = committedVersionOf([...members.values()].map(({ keys }) => keys));
      if ((this.#committed() ?? gossiped) !== undefined) return;
      const old = this.#olderThan(oldestPeerVersion, joinedEarly).find((id) => members.get(id)?.status === "alive");
      if (old !== undefined) throw this.#refusal(old, oldestPeerVersion);
      const areAllHeard = joinedEarly.every((id) => this.#versionOf(id) !== undefined);
      if (areAllHeard || clock.monotonicMs() >= untilMs) return;
    }
  }

  /** On the leader: commits the lowest version of the members if it has risen. A member that has not been heard holds it back. */
  async raise(signal: AbortSignal): Promise<void> {
    const { formation, consensus, logger } = this.#options;
    const current = this.#committed() ?? oldestPeerVersion;
    if (current >= ownVersion) return;
    const { nodes } = formation();
    if (nodes.size === 0 || nodes.keys().some((id) => (this.#versionOf(id) ?? current) < ownVersion)) return;
    const command = sealEnvelope("clusterVersion", encodeVersionCommand(ownVersion));
    openResult((await consensus.propose(command, { signal, timeoutMs: commitTimeoutMs })).result);
    logger.info("raised the cluster version", { version: ownVersion });
  }

  /** On the leader: returns the members that are older than the cluster, and so must get no vote. Logs the refusal of each once. */
  refuseOldMembers(): readonly NodeId[] {
    const { formation, logger } = this.#options;
    const required = this.#committed() ?? oldestPeerVersion;
    const known = this.#refused;
    this.#refused = this.#olderThan(required, [...formation().nodes.keys()]);
    for (const id of this.#refused.filter((one) => !known.includes(one)))
      logger.warn("a member's release is too old, so it cannot vote", {
        node: shortId(id),
        error: this.#refusal(id, required),
      });
    return this.#refused;
  }

  #committed(): number | undefined {
    return this.#options.machine.formation.state?.clusterVersion;
  }

  #versionOf(id: NodeId): number | undefined {
    return versionOfMember(this.#options.membership.view().members.get(id)?.keys);
  }

  #olderThan(version: number, ids: readonly NodeId[]): readonly NodeId[] {
    return ids.filter((id) => (this.#versionOf(id) ?? version) < version);
  }

  #refusal(id: NodeId, required: number): ReleaseTooOldError {
    const member = this.#options.membership.view().members.get(id);
    return new ReleaseTooOldError(`node ${member?.keys.get(nameKey) ?? shortId(id)}`, required);
  }
}
