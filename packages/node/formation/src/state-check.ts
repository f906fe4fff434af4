import {
  type Clock,
  type Consensus,
  FabricError,
  type Logger,
  type Membership,
  type MembershipView,
  type NodeId,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { memberKeys } from "@revoada/topology";
import { TaskFailures } from "@revoada/utils";
import { publishKey } from "./gossip-keys.ts";
import { hashMarker } from "./machine/envelope.ts";
import type { ClusterMachine } from "./machine/machine.ts";
import type { StateCheckSettings } from "./parts.ts";

/** The gossip key of a replica's last state hash, as `index:hash`. */
const hashKey = "state-hash";
const hashDigits = 32;

export interface StateCheckOptions extends StateCheckSettings {
  readonly machine: Pick<ClusterMachine, "onHashMarker" | "stateHash">;
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "status" | "propose">;
  readonly membership: Pick<Membership, "view" | "set" | "changes">;
  readonly clock: Pick<Clock, "schedule" | "monotonicMs">;
  readonly logger: Logger;
}

/** The voters whose hash differs from this node's at the same index. */
export interface Mismatch {
  readonly index: number;
  readonly voters: readonly NodeId[];
  /** A majority of the voters agrees on another hash. */
  readonly isOutvoted: boolean;
}

/** Compares the published hashes. Ignores other releases, which may encode the same state differently. */
export function findMismatch({ self, members }: MembershipView, voters: readonly NodeId[]): Mismatch | undefined {
  const keyOf = (id: NodeId, key: string): string => members.get(id)?.keys.get(key) ?? "";
  const own = keyOf(self, hashKey);
  const index = Number.parseInt(own, 10);
  const others = voters
    .filter((id) => keyOf(id, memberKeys.version) === keyOf(self, memberKeys.version))
    .filter((id) => keyOf(id, hashKey) !== own && Number.parseInt(keyOf(id, hashKey), 10) === index);
  if (others.length === 0) return undefined;
  const groups = [...Map.groupBy(others, (id) => keyOf(id, hashKey)).values()];
  return { index, voters: others, isOutvoted: groups.some((group) => 2 * group.length > voters.length) };
}

/**
 * Detects divergence that checksums cannot, such as a bit that flipped in memory before it was stored.
 *
 * The leader periodically commits a marker. Each replica hashes its state at that entry and publishes the hash in gossip.
 */
export class StateCheck {
  readonly #options: StateCheckOptions;
  readonly #abort = new AbortController();
  readonly #unsubscribe: () => void;
  #cancelTimer: () => void = () => undefined;
  #isHashing = false;
  #warnedIndex = 0;

  constructor(options: StateCheckOptions) {
    this.#options = options;
    const failures = new TaskFailures("state check failed", { ...options, signal: this.#abort.signal });
    this.#unsubscribe = options.machine.onHashMarker(() => {
      this.#publishHash().then(
        () => failures.clear(),
        (error: unknown) => failures.record(error),
      );
    });
    this.#scheduleMarker();
    this.#inBackground(this.#followGossip());
  }

  stop(): void {
    this.#abort.abort();
    this.#cancelTimer();
    this.#unsubscribe();
  }

  #scheduleMarker(): void {
    const { clock, intervalMs, consensus } = this.#options;
    this.#cancelTimer = clock.schedule(intervalMs, () => {
      const { role, configuration } = consensus.status();
      if (role === "leader" && configuration.voters.length + configuration.learners.length > 1)
        this.#inBackground(consensus.propose(hashMarker()));
      this.#scheduleMarker();
    });
  }

  async #publishHash(): Promise<void> {
    if (this.#isHashing) return;
    this.#isHashing = true;
    const { machine, membership } = this.#options;
    const { appliedIndex, hash } = await machine.stateHash().finally(() => (this.#isHashing = false));
    publishKey(membership, hashKey, `${appliedIndex}:${hash.slice(0, hashDigits)}`);
    this.#compare();
  }

  async #followGossip(): Promise<void> {
    for await (const change of this.#options.membership.changes({ signal: this.#abort.signal })) {
      if (change.type !== "changed" || change.member.keys.has(hashKey)) this.#compare();
    }
  }

  #compare(): void {
    if (this.#abort.signal.aborted) return;
    const { membership, consensus, logger, onDiverged } = this.#options;
    const voters = consensus.status().configuration.voters.map(({ id }) => id);
    const mismatch = findMismatch(membership.view(), voters);
    if (mismatch === undefined) return;
    const { index } = mismatch;
    if (mismatch.isOutvoted) {
      this.stop();
      onDiverged(
        new FabricError(
          "CLUSTER_STATE_DIVERGED",
          `this replica's state at index ${index} differs from that of a majority of the voters`,
        ),
      );
    } else if (index !== this.#warnedIndex) {
      this.#warnedIndex = index;
      logger.warn("state hash differs from other voters", {
        index,
        voters: mismatch.voters.map((id) => shortId(id)).join(),
      });
    }
  }

  #inBackground(work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      if (!this.#abort.signal.aborted) this.#options.logger.warn("state check failed", { error });
    });
  }
}
