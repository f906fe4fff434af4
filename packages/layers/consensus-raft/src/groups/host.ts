import {
  type Clock,
  type Consensus,
  type Disk,
  InvalidValueError,
  type Logger,
  type LogStore,
  type Messenger,
  type Metrics,
  type NodeId,
  type Random,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { refuseUnknownToLayer } from "@revoada/utils";
import type { HostedReplica, HostLink, Ticks } from "../driver/host-link.ts";
import type { RaftLimits, RaftOptions } from "../driver/options.ts";
import { raftProtocol } from "../driver/outbox.ts";
import { createReplica } from "../driver/raft.ts";
import type { TickerTarget } from "../driver/ticker.ts";
import { RaftDuplicateGroupError, RaftStoppedError } from "../errors.ts";
import type { SessionLimits } from "../sessions/core/limits.ts";
import type { SessionedConsensus } from "../sessions/sessioned-raft.ts";
import { sharedWal, type SharedWal } from "../wal/shared-wal.ts";
import { maxGroupBytes } from "../wire/cbor.ts";
import { GroupTicks } from "./group-ticks.ts";
import { HostClock, type HostClockOwner } from "./host-clock.ts";
import { epochBytes, groupKey, hostProtocol } from "./host-frame.ts";
import { HostOutbox } from "./host-outbox.ts";
import { labelled } from "./labels.ts";
import { Liveness } from "./liveness.ts";
import { Switchboard } from "./switchboard.ts";

/** Options of {@link raftHost}. */
export interface RaftHostOptions {
  /** This node's id, as authenticated by the transport. */
  readonly id: NodeId;
  readonly transport: Messenger;
  readonly clock: Clock;
  readonly random: Random;
  /** Holds the logs and snapshots of all groups, each in places of its own. */
  readonly disk: Disk;
  /** T of every group, the same on all hosts. 150 by default. */
  readonly electionTimeoutMs?: number;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
  /** The log of all groups; one on `disk`, in `groups-wal`, by default. The host closes only what it made. */
  readonly wal?: SharedWal;
  /** Default limits of each group. */
  readonly limits?: Partial<RaftLimits>;
}

/** Options of one group. See `RaftOptions`. */
export interface GroupOptions<Command, Result> extends Omit<
  RaftOptions<Command, Result>,
  keyof RaftHostOptions | "groupId" | "snapshotDirectory"
> {
  /** Names the group on every host and on the disk: 1 to 32 bytes. */
  readonly groupId: Uint8Array;
  /** Bounds of this group; the host's by default. */
  readonly limits?: Partial<RaftLimits>;
}

type SessionedGroupOptions<Command, Result> = GroupOptions<Command, Result> & {
  readonly sessions: Partial<SessionLimits>;
};

/** Many groups in one process, over one transport and one disk. */
export interface RaftHost extends AsyncDisposable {
  readonly id: NodeId;
  /**
   * Creates this node's replica of a group. It can be created again after its shutdown. Throws `RAFT_DUPLICATE_GROUP`,
   * `RAFT_STOPPED` or `FABRIC_INVALID_VALUE`.
   */
  group<Command, Result>(
    options: GroupOptions<Command, Result> & { readonly sessions: Partial<SessionLimits> },
  ): SessionedConsensus<Command, Result>;
  group<Command, Result>(options: GroupOptions<Command, Result>): Consensus<Command, Result>;
  /** Ids of the groups that were made and not shut down. */
  groups(): readonly Uint8Array[];
  /**
   * Deletes the log, vote and snapshots of a stopped group. Its id is rejected from then on, because a replica that
   * lost its votes must not rejoin. Rejects with `RAFT_DUPLICATE_GROUP` while the group runs.
   */
  forget(groupId: Uint8Array): Promise<void>;
  /** Shuts down all groups. The transport stays open. */
  shutdown(): Promise<void>;
}

/**
 * Creates a host of many groups: each is a replicated log of its own, and all share what costs.
 *
 * @example
 * ```ts
 * const host = raftHost({ id, transport, clock, random, disk });
 * const orders = host.group({ groupId: new TextEncoder().encode("orders"), codec, bootstrap });
 * await orders.start(machine);
 * ```
 */
export function raftHost(options: RaftHostOptions): RaftHost {
  refuseUnknownToLayer("raftHost", options, [...hostOptionNames, "wal", "limits"]);
  const electionTimeoutMs = options.electionTimeoutMs ?? 150;
  if (!Number.isFinite(electionTimeoutMs) || electionTimeoutMs <= 0)
    throw new InvalidValueError("electionTimeoutMs", electionTimeoutMs, "a number above 0");
  return new Host({ ...options, electionTimeoutMs });
}

const hostOptionNames = [
  "id",
  "transport",
  "clock",
  "random",
  "disk",
  "electionTimeoutMs",
  "logger",
  "metrics",
] as const;

/** Not the one that a lone replica uses: both may be on one disk. */
const walDirectory = "groups-wal";

function checkedKey(groupId: Uint8Array): string {
  if (groupId instanceof Uint8Array && groupId.length > 0 && groupId.length <= maxGroupBytes) return groupKey(groupId);
  throw new InvalidValueError("groupId", groupId, `1 to ${maxGroupBytes} bytes`);
}

/** Each group has its own snapshot directory. */
function snapshotDirectoryOf(key: string): string {
  return `groups/${key}/snapshots`;
}

function identityFileOf(key: string): string {
  return `groups/${key}/identity`;
}

interface Group {
  readonly groupId: Uint8Array;
  readonly consensus: { shutdown(): Promise<void> };
}

class Host implements RaftHost, HostClockOwner {
  readonly id: NodeId;
  readonly #options: RaftHostOptions & { readonly electionTimeoutMs: number };
  readonly #logger: Logger;
  readonly #metrics: Metrics;
  readonly #clock: HostClock;
  readonly #wal: SharedWal;
  readonly #outbox: HostOutbox;
  readonly #liveness: Liveness;
  readonly #switchboard: Switchboard;
  readonly #groups = new Map<string, Group>();
  /** Replicas that take part now. */
  readonly #replicas = new Map<string, HostedReplica>();
  readonly #ticks = new Set<GroupTicks>();
  #stopping: Promise<void> | undefined;

  constructor(options: RaftHostOptions & { readonly electionTimeoutMs: number }) {
    this.id = options.id;
    this.#options = options;
    this.#logger = options.logger ?? silentLogger;
    this.#metrics = options.metrics ?? silentMetrics;
    this.#clock = new HostClock(options.clock, options.electionTimeoutMs, this);
    const { disk, random, clock } = options;
    this.#wal =
      options.wal ??
      sharedWal({ disk, random, clock, directory: walDirectory, logger: this.#logger, metrics: this.#metrics });
    this.#outbox = new HostOutbox(options.transport, this.#metrics);
    this.#liveness = new Liveness({
      clock: this.#clock,
      metrics: this.#metrics,
      electionTimeoutMs: options.electionTimeoutMs,
      epoch: options.random.bytes(epochBytes).toHex(),
      replica: (key) => this.#replicas.get(key),
      messagesDue: () => this.#clock.endTurn(),
    });
    this.#switchboard = new Switchboard(options.transport, this.#metrics, {
      together: (work) => this.#clock.together(work),
      heardFrom: (peer) => this.#liveness.heardFrom(peer),
      take: (peer, word) => this.#liveness.take(peer, word),
    });
  }

  group<Command, Result>(options: SessionedGroupOptions<Command, Result>): SessionedConsensus<Command, Result>;
  group<Command, Result>(options: GroupOptions<Command, Result>): Consensus<Command, Result>;
  group<Command, Result>(options: GroupOptions<Command, Result>): Consensus<Command, Result> {
    if (this.#stopping !== undefined) throw new RaftStoppedError();
    const { groupId } = options;
    const key = checkedKey(groupId);
    if (this.#groups.has(key)) throw new RaftDuplicateGroupError(key);
    const consensus = createReplica(this.#optionsOf(options, key), this.#linkOf(key, groupId.slice()));
    this.#groups.set(key, { groupId: groupId.slice(), consensus });
    return consensus;
  }

  groups(): readonly Uint8Array[] {
    return [...this.#groups.values()].map(({ groupId }) => groupId.slice());
  }

  #optionsOf<Command, Result>(options: GroupOptions<Command, Result>, key: string): RaftOptions<Command, Result> {
    const { id, random, disk, electionTimeoutMs } = this.#options;
    const groupId = options.groupId.slice();
    const logger = this.#logger.child({ group: key });
    const metrics = labelled(this.#metrics, { group: key });
    const clock = this.#clock;
    return {
      logStore: (): LogStore => this.#wal.store(groupId),
      ...options,
      id,
      transport: this.#transportOf(key),
      clock,
      random,
      disk,
      electionTimeoutMs,
      // Groups learn from the beats of hosts, not from connections, whether a peer is there.
      stallToleranceMs: 0,
      groupId,
      snapshotDirectory: snapshotDirectoryOf(key),
      logger,
      metrics,
      limits: { ...this.#options.limits, ...options.limits },
    };
  }

  async forget(groupId: Uint8Array): Promise<void> {
    if (this.#stopping !== undefined) throw new RaftStoppedError();
    const key = checkedKey(groupId);
    if (this.#groups.has(key)) throw new RaftDuplicateGroupError(key);
    await this.#wal.forget(groupId);
    const { disk } = this.#options;
    const directory = snapshotDirectoryOf(key);
    for (const name of await disk.list(directory)) await disk.remove(`${directory}/${name}`);
    await disk.remove(identityFileOf(key));
  }

  /** One group's view of the transport. Its Raft frames travel with those of the other groups. */
  #transportOf(key: string): Messenger {
    const { transport } = this.#options;
    return {
      localId: transport.localId,
      send: (peer, protocol, payload) => {
        if (protocol.name !== raftProtocol.name) return transport.send(peer, hostProtocol(protocol), payload);
        this.#outbox.add(peer, payload);
        this.#clock.endTurn();
        return true;
      },
      request: (peer, protocol, payload, options) => transport.request(peer, hostProtocol(protocol), payload, options),
      open: (peer, protocol, options) => transport.open(peer, hostProtocol(protocol), options),
      handle: (protocol, handler) => this.#switchboard.handle(key, protocol, handler),
      onEvent: (listener) => transport.onEvent(listener),
    };
  }

  #linkOf(key: string, groupId: Uint8Array): HostLink {
    return {
      identityFile: identityFileOf(key),
      ticks: (target: TickerTarget): Ticks => {
        const metrics = labelled(this.#metrics, { group: key });
        const { electionTimeoutMs } = this.#options;
        const ticks: GroupTicks = new GroupTicks(this.#clock, electionTimeoutMs, target, metrics, () =>
          this.#ticks.delete(ticks),
        );
        this.#ticks.add(ticks);
        return ticks;
      },
      presence: this.#liveness.presenceOf(key),
      attach: (replica) => {
        this.#replicas.set(key, replica);
        return () => {
          if (this.#replicas.get(key) !== replica) return;
          this.#replicas.delete(key);
          this.#liveness.changed(key);
        };
      },
      changed: () => this.#liveness.changed(key),
      offer: (term, peers) => this.#liveness.offer(key, groupId, term, peers),
      released: () => this.#groups.delete(key),
    };
  }

  turnOver(): void {
    this.#outbox.flush(this.#liveness);
  }

  stalled(): void {
    this.#metrics.count("revoada_raft_stalls_total");
    for (const ticks of this.#ticks) ticks.stalled();
  }

  failed(error: unknown): void {
    this.#logger.error("unexpected exception in a group", { error });
  }

  shutdown(): Promise<void> {
    this.#stopping ??= this.#shutDown();
    return this.#stopping;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.shutdown();
  }

  async #shutDown(): Promise<void> {
    await Promise.all([...this.#groups.values()].map(({ consensus }) => consensus.shutdown()));
    this.#outbox.flush(this.#liveness);
    this.#switchboard.stop();
    this.#liveness.stop();
    this.#clock.stop();
    if (this.#options.wal !== undefined) return;
    await this.#wal.close().catch((error: unknown) => this.#logger.warn("failed to close the log", { error }));
  }
}
