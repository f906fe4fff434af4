import type { CatalogObject, Duplex, Revision } from "@revoada/fabric";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { ignore, isDefect, mapAsync, messageOf, waitAtMost, whenAborted } from "@revoada/utils";
import { changedRef, Informer, type InformerSource } from "@revoada/workload/controller";
import { standbyKind } from "@revoada/workload/internal/objects";
import { historyReportOf } from "./point-keeper.ts";
import type { PointCause } from "../core/points.ts";
import { holdersOf, standbyOn, type VolumeRecord } from "../core/record.ts";
import { noPool, type Report } from "../core/report.ts";
import type { PeerRequest } from "../protocol.ts";
import { recordOf, recordRef } from "../records.ts";
import type { NodeContext } from "./context.ts";
import { serveDigests } from "./digest-transfer.ts";
import { Holder } from "./holder.ts";
import { offerPoint } from "./point-transfer.ts";
import type { PoolUser } from "./pool.ts";
import type { PrimaryRole } from "./primary-role.ts";
import type { Store } from "./store.ts";
import { type CopyRequest, serveCopy } from "./transfer.ts";

/** How long a request waits for this node to learn what its sender knows. */
const newsWaitMs = 2_000;

/** A worker may not watch all objects, as an informer does by default. */
function recordSource({ objects, signal }: NodeContext): InformerSource {
  return {
    name: "standby volumes",
    list: () => objects.list(standbyKind, { signal }),
    watch: (after) =>
      mapAsync(objects.watch(standbyKind, { fromRevision: (after + 1) as Revision, signal }), (batch) => ({
        revision: batch.revision,
        changes: batch.type === "changes" ? batch.changes : [],
      })),
  };
}

/** The standby volumes of one node, until its signal aborts. */
export class Holders {
  /** Set when the daemon begins to stop. */
  isStopping = false;
  readonly context: NodeContext;
  readonly #informer: Informer;
  readonly #holders = new Map<string, Holder>();

  constructor(context: NodeContext, pools: readonly string[], users: readonly PoolUser[]) {
    this.context = context;
    this.#informer = new Informer(context, recordSource(context));
    for (const id of pools) this.of(id);
    for (const { id, podUid } of users) this.of(id).users.add(podUid);
    this.#informer.onChange((changes, revision) => {
      for (const change of changes)
        this.#follow(changedRef(change).name, change.type === "put" ? change.object : undefined, revision);
    });
    whenAborted(context.signal, () => this.#holders.forEach((holder) => holder.endRole()));
  }

  get all(): ReadonlyMap<string, Holder> {
    return this.#holders;
  }

  /** The records of the whole cluster, as far as this node knows. Undefined before it has read them. */
  records(): readonly VolumeRecord[] | undefined {
    if (this.#informer.revision < 0) return undefined;
    return this.#informer.list().flatMap((stored) => recordOf(stored) ?? []);
  }

  /** A record as far as this node knows. Waits a moment for its first read. */
  async known(id: string): Promise<VolumeRecord | undefined> {
    await waitAtMost(newsWaitMs, this.#informer.synced(), this.context);
    return recordOf(this.#informer.get(recordRef(id)));
  }

  of(id: string): Holder {
    const holder = this.#holders.getOrInsertComputed(
      id,
      () => new Holder(this.context, id, () => this.#holders.delete(id)),
    );
    return holder;
  }

  /** Gives the holder the latest record. Needs a quorum. */
  async refresh(id: string, signal: AbortSignal): Promise<VolumeRecord | undefined> {
    const stored = await this.context.objects.get(recordRef(id), { consistency: "linearizable", signal });
    if (stored !== undefined) this.#follow(id, stored, stored.revision);
    return recordOf(stored);
  }

  /** Resolves with false if `condition` does not hold in time. */
  async until(holder: Holder, condition: () => boolean, withinMs: number): Promise<boolean> {
    const ended = new AbortController();
    const met = holder.progress.until(condition, ended.signal).catch(ignore("the wait is over"));
    await waitAtMost(withinMs, met, this.context).finally(() => ended.abort());
    return condition();
  }

  /** Waits a moment for a node that has just become the primary. */
  async primaryOf(id: string): Promise<PrimaryRole> {
    const holder = this.#holders.get(id);
    const isReady = (): boolean => holder?.primary !== undefined && holder.report().live === holder.record?.since;
    if (holder !== undefined) await this.until(holder, isReady, newsWaitMs);
    if (holder?.primary === undefined)
      throw new VolumeError("VOLUME_BUSY", "it is not the primary, or has not opened the volume yet");
    return holder.primary;
  }

  async answer({ verb, id, dataBytes = 0, cause }: PeerRequest): Promise<Report> {
    const holder = this.#holders.get(id);
    await holder?.looked;
    if (verb === "take-point" && cause !== undefined) return this.#takePoint(id, cause);
    if (verb === "copy-now") holder?.standby?.hurry();
    if (verb === "verify") holder?.verifier.request();
    if (holder !== undefined && verb === "discard-set-aside") await this.#discardSetAside(id, holder);
    if (holder !== undefined && verb === "discard-pool") await this.#discardPool(id, holder);
    const isAssigned = (): boolean => holder?.record !== undefined && this.#isHolder(holder.record);
    // The pool that an assigned node is creating takes the very room that it would look for.
    const isCandidate = holder?.report().hasPool !== true && !isAssigned();
    const refusal = isCandidate ? await this.context.pools.refusal(dataBytes) : undefined;
    const report = holder?.report() ?? { ...noPool, history: historyReportOf(undefined, undefined) };
    return { ...report, refusal: report.refusal ?? refusal, isStopping: this.isStopping };
  }

  /** Sends a copy or a point, to the holders of the record only. */
  serve(stream: Duplex): Promise<void> {
    return serveCopy(this.context, stream, async (request, send, signal) => {
      if (request.point !== undefined)
        return offerPoint(await this.#storeFor(stream, request), request.point, request, send, signal);
      const { peer, primary } = await this.#admit(stream, request);
      await primary.offer(peer, request, send, signal);
    });
  }

  /** Sends the digests of a volume's files, to the standbys of the record only. */
  serveDigests(stream: Duplex): Promise<void> {
    return serveDigests(this.context, stream, async (request, send, signal) => {
      const { holder } = await this.#admit(stream, request);
      await holder.verifier.offer(request, send, signal);
    });
  }

  async #admit(
    stream: Duplex,
    request: Pick<VolumeRecord, "id" | "since">,
  ): Promise<{ readonly peer: string; readonly holder: Holder; readonly primary: PrimaryRole }> {
    const peer = this.context.nodes.list().find(({ id }) => id === stream.peer)?.name;
    const holder = this.#holders.get(request.id);
    const isAssigned = (): boolean =>
      holder?.record?.since === request.since && standbyOn(holder.record, peer) !== undefined;
    if (holder !== undefined) await this.until(holder, () => isAssigned() && holder.primary !== undefined, newsWaitMs);
    if (holder?.primary === undefined && (this.#informer.revision < 0 || isAssigned()))
      throw new VolumeError("VOLUME_BUSY", "it has not opened the volume yet");
    if (peer === undefined || holder?.primary === undefined || !isAssigned())
      throw new VolumeError("VOLUME_REFUSED", "it does not keep this volume for this standby");
    return { peer, holder, primary: holder.primary };
  }

  /** A standby sends points to the primary, which may lack some after a move or a failover. */
  async #storeFor(stream: Duplex, request: CopyRequest): Promise<Store> {
    const { record, standby, store } = this.#holders.get(request.id) ?? {};
    const isPrimary = this.context.nodes.list().some(({ id, name }) => id === stream.peer && name === record?.primary);
    const isAsked = isPrimary && standby !== undefined && record?.since === request.since;
    const source = isAsked ? store : (await this.#admit(stream, request)).holder.store;
    if (source === undefined) throw new VolumeError("VOLUME_BUSY", "it has not opened the volume yet");
    return source;
  }

  /** The transport would hide the cause of a failure from the node that has asked. */
  async #takePoint(id: string, cause: PointCause): Promise<Report> {
    try {
      return { ...noPool, taken: await (await this.primaryOf(id)).takePoint(cause) };
    } catch (error) {
      if (isDefect(error)) throw error;
      return { ...noPool, failure: messageOf(error) };
    }
  }

  #isHolder(record: VolumeRecord): boolean {
    return holdersOf(record).includes(this.context.node.name);
  }

  #follow(id: string, stored: CatalogObject | undefined, revision: number): void {
    const record = recordOf(stored);
    const holder = record !== undefined && this.#isHolder(record) ? this.of(id) : this.#holders.get(id);
    holder?.follow(record, revision);
  }

  async #discardSetAside(id: string, holder: Holder): Promise<void> {
    const { store } = holder;
    await store?.exclusively(async () => {
      await store.pool.discardSetAside();
      await store.reread();
    });
    holder.wake();
    this.context.tellController(id);
  }

  async #discardPool(id: string, holder: Holder): Promise<void> {
    const record = await this.refresh(id, this.context.signal);
    if (record === undefined || !this.#isHolder(record)) await holder.removePool();
  }
}
