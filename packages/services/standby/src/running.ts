import { join } from "node:path";
import type { ServiceHost, ServiceStatus, VolumeMounter } from "@revoada/fabric";
import { sessionTimings } from "@revoada/fabric/internal";
import type { MoveProgress, VolumeLine } from "@revoada/pod-host/internal/client";
import {
  programsKey,
  type PoolUsage,
  type RestoredPools,
  type StandbyAccess,
  type StandbyMoveOptions,
} from "@revoada/pod-host/internal/keys";
import { type ClaimName, claimText } from "@revoada/pod-host/internal/volumes";
import { refuseLimited } from "@revoada/service-kit/internal";
import { clusterAllows, waitAtMost, whenAborted } from "@revoada/utils";
import type { History, HistoryPoint, PastRollback } from "@revoada/workload/internal/objects";
import { btrfsInspectors } from "./btrfs/btrfs-inspector.ts";
import { btrfsPools } from "./btrfs/btrfs-pools.ts";
import { serveClaim } from "./commands/claim-requests.ts";
import { type CommandContext, requireRecord } from "./commands/context.ts";
import { convert } from "./commands/convert.ts";
import { describe } from "./commands/describe.ts";
import { discardHistory, discardPool, discardSetAside } from "./commands/discard.ts";
import { failOver } from "./commands/failover.ts";
import { HandOvers } from "./commands/hand-over.ts";
import { moveStandby } from "./commands/move.ts";
import { listPoints, openPoint, takePoint } from "./commands/points.ts";
import { checkRollback } from "./commands/rollback-check.ts";
import { streamRollback } from "./commands/rollback-request.ts";
import { rollBack } from "./commands/rollback.ts";
import { verifyClaim } from "./commands/verify.ts";
import { parseCause, type PointCause } from "./core/points.ts";
import { standbyOn, type VolumeRecord } from "./core/record.ts";
import type { RollbackOrder } from "./history.ts";
import type { ConvertOrder, DiscardOrder, FailoverOrder, RollbackRequest } from "./methods.ts";
import { refuseLeaveWithWrites, sendLastChanges } from "./node/departure.ts";
import { gaugeWriter } from "./node/gauges.ts";
import { standbyMounter } from "./node/mounter.ts";
import { PointMounts } from "./node/point-mounts.ts";
import { PoolMeter } from "./node/pool-meter.ts";
import { localSeeds } from "./node/seeds.ts";
import { standbyFolder, type StandbyOptions } from "./options.ts";
import { replacedPools, restoredPools } from "./restored-pools.ts";
import { refuse } from "./requests.ts";
import { StandbyNode } from "./standby-node.ts";

const defaultBytesPerSecond = 50 * 2 ** 20;
const stopMs = 3_000;

/** The service once its cluster uses standby volumes. */
export class RunningStandby implements StandbyAccess {
  readonly node: StandbyNode;
  readonly mounter: VolumeMounter;
  readonly #host: ServiceHost;
  readonly #meter: PoolMeter;

  static async start(host: ServiceHost, options: StandbyOptions): Promise<RunningStandby> {
    const { poolDirectory, bytesPerSecond = defaultBytesPerSecond } = options;
    const reserveBytes = (): number | undefined => host.service(programsKey)?.diskReserveBytes;
    const pools = await btrfsPools({
      ...host,
      directory: join(host.directory, standbyFolder),
      poolDirectory,
      reserveBytes,
      isElastic: () => clusterAllows(host.nodes, "elasticVolumes"),
    });
    const sessionTtlMs = (): number => sessionTimings(host.cluster.declaration.strategy.sessions).ttlMs;
    // A low rate is set for a slow link, and verification reads only the local disk.
    const inspect = btrfsInspectors(host.clock, Math.max(bytesPerSecond, defaultBytesPerSecond));
    const handOvers = new HandOvers();
    const handOver = (record: VolumeRecord, to: string): void =>
      void handOvers.start({ ...host, peers: node.peers }, record, to);
    const node: StandbyNode = await StandbyNode.start(host, {
      pools,
      seeds: localSeeds(host),
      bytesPerSecond,
      sessionTtlMs,
      inspect,
      handOver,
      serveClaim: (claim, signal) => serveClaim({ ...host, signal, peers: node.peers }, claim),
    });
    return new RunningStandby(host, node);
  }

  private constructor(host: ServiceHost, node: StandbyNode) {
    this.#host = host;
    this.node = node;
    this.#meter = new PoolMeter(node.holders, join(host.directory, standbyFolder, "pools"));
    this.mounter = standbyMounter(node.holders, new PointMounts((...call) => this.openPoint(...call)));
    const withdraw = host.metrics.beforeRead?.(gaugeWriter(node.holders));
    if (withdraw !== undefined) whenAborted(host.signal, withdraw);
  }

  status(): ServiceStatus | undefined {
    const { name } = this.#host.node;
    const records = this.node.holders.records()?.filter(({ isDeleted, isReplaced }) => !isDeleted && !isReplaced) ?? [];
    const former = replacedPools(this.node.holders).map(
      ({ id, claim }) =>
        `; it has former data of ${claimText(claim)}. To delete it now, run: revoada volume discard --pool ${id}`,
    );
    if (records.length + former.length === 0) return undefined;
    const primary = records.filter((record) => record.primary === name).length;
    const standby = records.filter((record) => standbyOn(record, name) !== undefined).length;
    return {
      summary: `this node is the primary of ${primary} and a standby of ${standby}${former.join("")}`,
      details: { primary, standby },
    };
  }

  async describe(id: string): Promise<Partial<VolumeLine>> {
    const record = await this.node.holders.known(id);
    return record === undefined ? { copies: [] } : describe(this.#command(this.#host.signal), record);
  }

  poolUsage(): Promise<readonly PoolUsage[]> {
    return this.#meter.usage();
  }

  move(claim: ClaimName, to: string, signal: AbortSignal, options?: StandbyMoveOptions): AsyncIterable<MoveProgress> {
    return moveStandby(this.#command(signal), claim, to, options);
  }

  async requireRoom(id: string, node: string, signal: AbortSignal): Promise<void> {
    const { peers } = this.node;
    const record = await requireRecord(this.#command(signal), id);
    const dataBytes = (await peers.reports([record.primary], record)).get(record.primary)?.usedBytes;
    const { refusal } = await peers.ask(node, { verb: "report", id: "next", sizeBytes: record.sizeBytes, dataBytes });
    if (refusal !== undefined) refuse(`node ${node}: ${refusal}`);
  }

  async restoredPools(): Promise<RestoredPools> {
    return restoredPools(this.node.holders, (signal) => this.#command(signal));
  }

  async snapshot(id: string): Promise<AsyncDisposable & { readonly path: string }> {
    const primary = this.node.holders.all.get(id)?.primary;
    return primary?.view() ?? refuse(`node ${this.#host.node.name} is not its primary`);
  }

  listPoints(claim: ClaimName, signal: AbortSignal): Promise<History> {
    return listPoints(this.#command(signal), claim);
  }

  takePoint(claim: ClaimName, cause: PointCause, signal: AbortSignal): Promise<HistoryPoint> {
    return takePoint(this.#command(signal), claim, parseCause(cause, "point"));
  }

  /** Also on a worker, for the volumes of which it is the primary. */
  openPoint(
    claim: ClaimName,
    number: number,
    signal: AbortSignal,
  ): Promise<AsyncDisposable & { readonly path: string }> {
    const { peers, holders } = this.node;
    return openPoint({ ...this.#host, signal, peers }, holders, claim, number);
  }

  checkRollback(claim: ClaimName, to: number, signal: AbortSignal): Promise<void> {
    return checkRollback(this.#command(signal), claim, to);
  }

  rollBack(claim: ClaimName, order: RollbackOrder, signal: AbortSignal): Promise<HistoryPoint> {
    return rollBack(this.#command(signal), claim, order);
  }

  requestRollback(request: RollbackRequest, signal: AbortSignal): AsyncIterable<string | PastRollback> {
    return streamRollback(this.#command(signal), request);
  }

  failOver({ claim, acceptLoss = false }: FailoverOrder, signal: AbortSignal): Promise<string> {
    return failOver(this.#command(signal), claim, acceptLoss);
  }

  convert(order: ConvertOrder, signal: AbortSignal): AsyncIterable<string> {
    return convert(this.#command(signal), order.claim, order.class, order.takeOver ?? false);
  }

  discard(order: DiscardOrder, signal: AbortSignal): Promise<string> {
    const context = this.#command(signal);
    if ("pool" in order) return discardPool(context, order.pool);
    return order.history === true ? discardHistory(context, order.claim) : discardSetAside(context, order.claim);
  }

  verify(claim: ClaimName, signal: AbortSignal): AsyncIterable<string> {
    return verifyClaim(this.#command(signal), claim);
  }

  beforeLeave(): void {
    refuseLeaveWithWrites(this.node.holders);
  }

  beforeStop(): Promise<void> {
    return sendLastChanges(this.node.holders);
  }

  /** Waits for the holders after the signal has aborted. The pools stay mounted, because programs outlast the daemon. */
  async stopped(): Promise<void> {
    const holders = [...this.node.holders.all.values()];
    await waitAtMost(stopMs, Promise.all(holders.map(({ stopped }) => stopped)), { clock: this.#host.clock });
  }

  #command(signal: AbortSignal): CommandContext {
    const host = this.#host;
    refuseLimited(host, host.node.id, "manage volumes");
    return { ...host, signal, peers: this.node.peers };
  }
}
