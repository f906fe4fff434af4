import {
  type Clock,
  type Consensus,
  type Formation,
  type Logger,
  type Membership,
  type MembershipView,
  type NodeId,
  replicasOf,
} from "@revoada/fabric";
import { memberKeys } from "@revoada/topology";
import type { FailingTask } from "@revoada/utils";
import { publishedDuties, publishKey } from "./gossip-keys.ts";

export interface HealthWatchOptions {
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "status">;
  readonly membership: Pick<Membership, "view" | "set">;
  readonly formation: () => Formation;
  /** The duties that should have a holder now. */
  readonly expectedDuties: () => readonly string[];
  /** How long a duty may have no holder. */
  readonly takeoverMs: number;
  /** Where this node has set aside a forked log, while it is there. */
  readonly forkedLog: (() => string | undefined) | undefined;
  readonly failingTasks?: (() => readonly FailingTask[]) | undefined;
  readonly clock: Pick<Clock, "schedule">;
  readonly logger: Logger;
}

/** A node whose log is slow to sync. */
export interface SlowDisk {
  readonly node: NodeId;
  /** Exact for this node; rounded down to a power of two of seconds, or fractions of one, for others. */
  readonly syncMs: number;
}

/** Faults of any node of the cluster, as far as this node knows them. */
export interface Findings {
  /** Duties that no live node has run for longer than a takeover needs. */
  readonly vacantDuties: readonly string[];
  readonly slowDisks: readonly SlowDisk[];
  /** Committed entries that were set aside, and that no operator has moved away yet. */
  readonly forkedLogs: readonly { readonly node: NodeId; readonly path: string }[];
  readonly failingTasks?: readonly { readonly node: NodeId; readonly task: string; readonly error?: string }[];
  /** Voters that gossip holds dead. One that announced a restart, or was not heard of yet, gets some time to appear. */
  readonly deadVoters?: readonly NodeId[];
}

const sampleMs = 1_000;
const slowDiskKey = "slow-disk";
const forkedKey = "forked";
const failingKey = "failing";
const expectedVoterMs = 10_000;
/** Within the limit of a gossiped value, at three bytes a character. */
const maxValueLength = 160;

/**
 * Samples what health cannot tell from a single moment, and gossips this node's faults, so that any node can be asked.
 *
 * @internal
 */
export class HealthWatch {
  readonly #options: HealthWatchOptions;
  /** Counted in samples, so that a pause of this process is no vacancy. */
  #vacantSamples = new Map<string, number>();
  #deadSamples = new Map<NodeId, number>();
  #isDiskSlow = false;
  #cancel: () => void = () => undefined;

  constructor(options: HealthWatchOptions) {
    this.#options = options;
  }

  start(): void {
    this.#cancel = this.#options.clock.schedule(sampleMs, () => this.start());
    const { membership, forkedLog, failingTasks } = this.#options;
    this.#sampleDuties(membership.view());
    this.#sampleVoters(membership.view());
    this.#sampleDisk();
    // Without the error, which may name what not every node may read.
    publishKey(membership, failingKey, (failingTasks?.()[0]?.task ?? "").slice(0, maxValueLength).toWellFormed());
    publishKey(membership, forkedKey, (forkedLog?.() ?? "").slice(-maxValueLength).toWellFormed());
  }

  stop(): void {
    this.#cancel();
  }

  findings(): Findings {
    const { membership, consensus, formation, takeoverMs } = this.#options;
    const view = membership.view();
    const { nodes } = formation();
    const members = [...view.members.values()].filter(({ id }) => nodes.has(id));
    const syncMsOf = ({ id, keys, status }: (typeof members)[number]): number =>
      id === view.self ? (consensus.status().slowSyncMs ?? 0) : status === "dead" ? 0 : Number(keys.get(slowDiskKey));
    const served = servedDuties(view);
    return {
      vacantDuties: [...this.#vacantSamples]
        .filter(([duty, samples]) => samples * sampleMs > takeoverMs && !served.has(duty))
        .map(([duty]) => duty),
      slowDisks: members
        .map((member) => ({ node: member.id, syncMs: syncMsOf(member) }))
        .filter(({ syncMs }) => syncMs > 0),
      forkedLogs: members
        // A node that never has a log must not be able to fail the health of all others.
        .filter(({ id }) => nodes.get(id)?.limitedTo !== "worker")
        .map(({ id, keys }) => ({ node: id, path: keys.get(forkedKey) ?? "" }))
        .filter(({ path }) => path !== ""),
      failingTasks: [
        ...(this.#options.failingTasks?.() ?? []).map((failing) => ({ node: view.self, ...failing })),
        ...members
          .filter(({ id, status }) => id !== view.self && (status === "alive" || status === "suspect"))
          .map(({ id, keys }) => ({ node: id, task: keys.get(failingKey) ?? "" }))
          .filter(({ task }) => task !== ""),
      ],
      deadVoters: replicasOf(this.#options.formation(), "voter").filter((id) => this.#isLost(id, view)),
    };
  }

  #isLost(id: NodeId, view: MembershipView): boolean {
    if (!isDown(id, view)) return false;
    const member = view.members.get(id);
    const isExpected = member === undefined || member.keys.get(memberKeys.restarting) === "1";
    return !isExpected || (this.#deadSamples.get(id) ?? 0) * sampleMs > expectedVoterMs;
  }

  #sampleDuties(view: MembershipView): void {
    const served = servedDuties(view);
    const vacant = this.#options.expectedDuties().filter((duty) => !served.has(duty));
    this.#vacantSamples = new Map(vacant.map((duty) => [duty, (this.#vacantSamples.get(duty) ?? 0) + 1]));
  }

  #sampleVoters(view: MembershipView): void {
    const dead = replicasOf(this.#options.formation(), "voter").filter((id) => isDown(id, view));
    this.#deadSamples = new Map(dead.map((id) => [id, (this.#deadSamples.get(id) ?? 0) + 1]));
  }

  #sampleDisk(): void {
    const { consensus, membership, logger } = this.#options;
    const { slowSyncMs: syncMs } = consensus.status();
    const isSlow = syncMs !== undefined;
    if (isSlow && !this.#isDiskSlow) logger.warn("the disk is slow to sync the log", { syncMs });
    if (!isSlow && this.#isDiskSlow) logger.info("the disk is no longer slow");
    this.#isDiskSlow = isSlow;
    // Coarse, because every change is signed and sent to all nodes.
    publishKey(membership, slowDiskKey, isSlow ? String(1_000 * 2 ** Math.floor(Math.log2(syncMs / 1_000))) : "");
  }
}

/** After a restart of all machines, gossip knows nothing of one that stays off. */
function isDown(id: NodeId, { members }: MembershipView): boolean {
  return (members.get(id)?.status ?? "dead") === "dead";
}

/** Goes by gossip, because a lease does not show that its holder has managed to start the duty, and not every node can read leases. */
function servedDuties({ members }: MembershipView): ReadonlySet<string> {
  const live = [...members.values()].filter(({ status }) => status === "alive" || status === "suspect");
  return new Set(live.flatMap(({ keys }) => publishedDuties(keys)));
}
