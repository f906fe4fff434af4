import type {
  Clock,
  Consensus,
  ConsensusStatus,
  Formation,
  Logger,
  Membership,
  Messenger,
  NodeId,
} from "@revoada/fabric";
import { isVoteOnly, shortId } from "@revoada/fabric/internal";
import { memberKeys } from "@revoada/topology";
import { alignedDelayMs, TaskFailures } from "@revoada/utils";
import { askReach, reachedOf, serveReach } from "./reach.ts";

export interface LeaderMoverOptions {
  readonly transport: Messenger;
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "status" | "transferLeadership">;
  readonly membership: Pick<Membership, "view" | "silence">;
  readonly formation: () => Formation;
  /** False while this node's replica is stalled, or it cannot follow the declaration. */
  readonly isFit: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

const lookMs = 500;
/** Beyond the heartbeat interval of every built-in strategy. With a slower one, the leader's own probe decides. */
const silenceMs = 1_500;
/** The longest wait between two searches that find no successor. */
const maxSearchWaitMs = 8_000;
const firstMoveWaitMs = 10_000;
const maxMoveWaitMs = 600_000;

/**
 * Hands the leadership to a voter that reaches a node which this leader does not. Such a replica could neither write nor renew its session, and no
 * node could report on its standby volumes.
 *
 * A vote-only leader also hands over without such a gain.
 *
 * The successor must also reach all that this leader does, so moves end by themselves while the cuts stay as they are. For cuts that come and go,
 * and for workers of a large cluster that only some voters observe, each node waits twice as long after each of its moves.
 */
export class LeaderMover {
  readonly #options: LeaderMoverOptions;
  readonly #abort = new AbortController();
  readonly #failures: TaskFailures;
  readonly #withdraw: () => void;
  #cancelLook: (() => void) | undefined;
  #lastSearch: { readonly unheard: string; readonly atMs: number; readonly waitMs: number } | undefined;
  #lastMove: { readonly atMs: number; readonly waitMs: number } | undefined;

  constructor(options: LeaderMoverOptions) {
    this.#options = options;
    this.#failures = new TaskFailures("failed to hand over the leadership", {
      ...options,
      signal: this.#abort.signal,
      expectedCodes: ["RAFT_TRANSFER_FAILED"],
    });
    this.#withdraw = serveReach(options.transport, (leader) => this.#wouldSucceed(leader));
  }

  start(): void {
    if (this.#abort.signal.aborted) return;
    const { clock } = this.#options;
    this.#cancelLook = clock.schedule(alignedDelayMs(lookMs, clock), () => {
      void this.#look()
        .then(
          () => this.#failures.clear(),
          (error: unknown) => this.#failures.record(error),
        )
        .then(() => this.start());
    });
  }

  stop(): void {
    this.#abort.abort();
    this.#cancelLook?.();
    this.#withdraw();
  }

  /** False for each reason for which a leader hands over, or this node would do so at once. */
  #wouldSucceed(leader: NodeId): boolean {
    const { consensus, formation, membership, isFit } = this.#options;
    const status = consensus.status();
    const record = formation().nodes.get(status.id);
    const isServing = record?.state === "active" && !record.flags.includes("quarantined");
    const isStopping = membership.view().members.get(status.id)?.keys.get(memberKeys.restarting) === "1";
    const isLogSound = status.storage === "ok" && status.withheld === undefined && status.slowSyncMs === undefined;
    return status.leader === leader && isServing && !isStopping && isLogSound && isFit();
  }

  async #look(): Promise<void> {
    const { consensus, membership, clock, logger } = this.#options;
    const status = consensus.status();
    if (status.role !== "leader") return;
    const { heard, unheard } = this.#contacts(status);
    const isReluctant = isVoteOnly(membership.view(), status.id);
    const hasReason = isReluctant || unheard.length > 0;
    if (!hasReason) this.#lastSearch = undefined;
    if (!hasReason || !this.#isSearchDue(unheard)) return;
    const waitMs = this.#lastSearch?.unheard === unheard.join() ? 2 * this.#lastSearch.waitMs : lookMs;
    const found = await this.#findSuccessor(status, heard, unheard, isReluctant);
    const nowMs = clock.monotonicMs();
    this.#lastSearch = { unheard: unheard.join(), atMs: nowMs, waitMs: Math.min(maxSearchWaitMs, waitMs) };
    const { role, term } = consensus.status();
    if (found === undefined || role !== "leader" || term !== status.term) return;
    const to = shortId(found.successor);
    if (found.gained.length === 0) logger.info("handing the leadership over, since this node only votes", { to });
    else
      logger.warn("handing the leadership to a voter that reaches more nodes", {
        to,
        unreached: found.gained.map(shortId),
      });
    // An attempt holds up writes. The first ones are repeated soon, to save the cut node's session; later ones count as moves.
    const isRepeated = waitMs >= maxSearchWaitMs;
    if (isRepeated) this.#noteMove(nowMs);
    await consensus.transferLeadership(found.successor, { signal: this.#abort.signal });
    if (!isRepeated) this.#noteMove(nowMs);
    // Its reason to move outlasts the move, and so would not end the back-off.
    if (isReluctant) this.#lastSearch = undefined;
  }

  #noteMove(nowMs: number): void {
    const last = this.#lastMove;
    const isCalm = last === undefined || nowMs - last.atMs > last.waitMs + maxMoveWaitMs;
    this.#lastMove = { atMs: nowMs, waitMs: isCalm ? firstMoveWaitMs : Math.min(maxMoveWaitMs, 2 * last.waitMs) };
  }

  /** The live members that this leader should hear: all replicas, and the others whose heartbeats it gets. */
  #contacts({ id: self, progress }: ConsensusStatus): Readonly<Record<"heard" | "unheard", readonly NodeId[]>> {
    const { membership } = this.#options;
    const heard: NodeId[] = [];
    const unheard: NodeId[] = [];
    for (const { id, status } of membership.view().members.values()) {
      if (id === self || (status !== "alive" && status !== "suspect")) continue;
      const silentMs = progress.get(id)?.silentMs ?? membership.silence?.(id).silentMs;
      if (silentMs !== undefined) (silentMs > silenceMs ? unheard : heard).push(id);
    }
    return { heard, unheard };
  }

  #isSearchDue(unheard: readonly NodeId[]): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    const hasWaited = (last: { readonly atMs: number; readonly waitMs: number } | undefined): boolean =>
      last === undefined || nowMs - last.atMs >= last.waitMs;
    return hasWaited(this.#lastMove) && (this.#lastSearch?.unheard !== unheard.join() || hasWaited(this.#lastSearch));
  }

  async #findSuccessor(
    { id: self, configuration }: ConsensusStatus,
    heard: readonly NodeId[],
    unheard: readonly NodeId[],
    isReluctant: boolean,
  ): Promise<{ readonly successor: NodeId; readonly gained: readonly NodeId[] } | undefined> {
    const { transport, membership } = this.#options;
    const { signal } = this.#abort;
    const candidates = configuration.voters.map(({ id }) => id).filter((id) => id !== self && heard.includes(id));
    const offers = await Promise.all(
      candidates.map(async (successor) => {
        const reached = await askReach(transport, successor, [self, ...heard, ...unheard], signal);
        const losesNone = [self, ...heard].every((id) => reached.includes(id));
        const gained = unheard.filter((id) => reached.includes(id));
        return losesNone ? [{ successor, gained, isWilling: !isVoteOnly(membership.view(), successor) }] : [];
      }),
    );
    const [best] = offers
      .flat()
      .toSorted(
        (one, other) => other.gained.length - one.gained.length || Number(other.isWilling) - Number(one.isWilling),
      );
    if (isReluctant && best?.isWilling === true) return best;
    if (best === undefined || best.gained.length === 0) return undefined;
    // Only now, because a node that has answered the successor may just have returned from a stall.
    const reachedHere = await reachedOf(transport, best.gained, signal);
    return reachedHere.length < best.gained.length ? best : undefined;
  }
}
