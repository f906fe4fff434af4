import {
  type Clock,
  isFabricError,
  type LeaseId,
  type Leases,
  type Logger,
  type NodeId,
  type ObjectCatalog,
  type PodRuntime,
  type PrivateCatalog,
  type Revision,
} from "@revoada/fabric";
import {
  claimKey,
  claimRange,
  encodeSession,
  epochKey,
  fencingToken,
  type NodeSession as SessionRecord,
  parseClaim,
  parseSession,
  sessionKey,
  sessionRenewMs,
  sessionRestartTtlMs,
  sessionStopMs,
  sessionTtlMs,
  subjectOfKey,
} from "../contract/session.ts";
import { objectOf } from "../helpers/objects.ts";
import type { Pod } from "../types/pod.ts";
import type { Admission, SingletonGuard, SingletonVerdict } from "./pod-dependencies.ts";

/** Leaves time for another attempt before singletons are stopped, if a renewal went to a leader that has just died. */
const renewalTimeoutMs = 2_000;

export interface NodeSessionOptions {
  readonly node: { readonly id: NodeId; readonly name: string };
  /** The private keys of `workloadKeys`. */
  readonly keys: PrivateCatalog;
  readonly leases: Leases;
  readonly objects: Pick<ObjectCatalog, "get">;
  readonly runtimes: readonly PodRuntime[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** `process.hrtime.bigint()`: all processes of the machine share it. */
  readonly hrtime: () => bigint;
  /** The uids of this node's singleton pods. */
  readonly singletons: () => readonly string[];
  /** Called when a pod's claim is deleted. The pod must stop at once. */
  readonly onClaimGone: (uid: string) => void;
}

/**
 * Renews the lease under which this node may run singleton pods.
 *
 * The node measures the lease from before each renewal and the leader from after it, so the supervisor kills the pods
 * before the lease expires.
 */
export class NodeSession implements SingletonGuard, AsyncDisposable {
  readonly #options: NodeSessionOptions;
  #lease: LeaseId | undefined;
  #untilNs = 0n;
  #hasInheritedDeadline = true;
  #sessions = 0;
  #isFailing = false;
  #isClosed = false;
  #cancel: () => void = () => undefined;
  #renewing: Promise<void> = Promise.resolve();

  constructor(options: NodeSessionOptions) {
    this.#options = options;
  }

  start(): void {
    this.#next(0);
  }

  /** Reports deleted claims until `signal` aborts. */
  async followClaims(signal: AbortSignal): Promise<void> {
    const { keys, onClaimGone } = this.#options;
    const { revision } = await keys.range({ ...claimRange, limit: 1 });
    await this.#checkClaims();
    for await (const batch of keys.watch({ ...claimRange, fromRevision: (revision + 1) as Revision, signal })) {
      if (batch.type === "reset") await this.#checkClaims();
      else if (batch.type === "events")
        for (const event of batch.events) if (event.type === "delete") onClaimGone(subjectOfKey(event.key));
    }
  }

  /** Finds deletions that the watch missed, as after a restore. */
  async #checkClaims(): Promise<void> {
    const { keys, singletons, onClaimGone } = this.#options;
    for (const uid of singletons()) {
      if ((await keys.get(claimKey(uid), { consistency: "linearizable" })) === undefined) onClaimGone(uid);
    }
  }

  async admit(pod: Pod): Promise<SingletonVerdict> {
    const { objects, keys, node, hrtime } = this.#options;
    const session = this.#sessions;
    const leftMs = Number((this.#untilNs - hrtime()) / 1_000_000n);
    if (leftMs <= sessionTtlMs - sessionStopMs)
      return { obstacle: "this node has no session: it has not heard from a majority" };
    const { name, namespace, uid = "" } = pod.metadata;
    const ref = { kind: "Pod", name, ...(namespace === undefined ? {} : { namespace }) };
    const current = await objects.get(ref, { consistency: "linearizable" });
    if (current === undefined || objectOf<Pod>(current).metadata.uid !== uid)
      return { obstacle: "the pod was deleted" };
    const [claim, epoch] = await Promise.all([
      keys.get(claimKey(uid), { consistency: "linearizable" }),
      keys.get(epochKey, { consistency: "linearizable" }),
    ]);
    if (claim === undefined) return { obstacle: "this node holds no claim for the pod" };
    if (claim.modRevision <= (epoch?.modRevision ?? 0))
      return { obstacle: "a backup was restored, and programs that it does not know of may still run" };
    const holder = parseClaim(claim.value).node;
    if (holder !== node.name) return { obstacle: `node ${holder} may still run the pod` };
    return { fencingToken: fencingToken(claim, epoch), session };
  }

  isValid({ session }: Admission): boolean {
    return session === this.#sessions;
  }

  /** Uids of the pods that are claimed for this node, as of `revision`. */
  async claimed(revision: Revision): Promise<readonly string[]> {
    const { keys, node } = this.#options;
    const { entries } = await keys.range({ ...claimRange, revision });
    return entries.filter(({ value }) => parseClaim(value).node === node.name).map(({ key }) => subjectOfKey(key));
  }

  async release(uid: string): Promise<void> {
    const { keys, node } = this.#options;
    const key = claimKey(uid);
    // Retries on conflict: claims are rewritten after a restore.
    for (let isGone = false; !isGone;) {
      const claim = await keys.get(key);
      if (claim === undefined || parseClaim(claim.value).node !== node.name) return;
      const { succeeded } = await keys.txn({
        compare: [{ key, target: "modRevision", is: "=", value: claim.modRevision }],
        // oxlint-disable-next-line unicorn/no-thenable -- etcd's name for the success branch
        then: [{ type: "delete", key }],
        else: [],
      });
      isGone = succeeded;
    }
  }

  /** Extends the session to two minutes and stops renewing it. */
  async prepareRestart(): Promise<void> {
    this.#isClosed = true;
    this.#cancel();
    await this.#renewing;
    const { node, clock } = this.#options;
    const backByMs = clock.wallMs() + sessionRestartTtlMs;
    await this.#grant(sessionRestartTtlMs, { node: node.id, backByMs });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#cancel();
    await this.#renewing;
  }

  #next(delayMs: number): void {
    if (this.#isClosed) return;
    this.#cancel = this.#options.clock.schedule(delayMs, () => {
      const startedMs = this.#options.clock.monotonicMs();
      this.#renewing = this.#renew()
        .then(
          () => void (this.#isFailing = false),
          (error: unknown) => this.#onFailure(error),
        )
        .then(() => this.#next(Math.max(0, sessionRenewMs - (this.#options.clock.monotonicMs() - startedMs))));
    });
  }

  /** Warns once per outage. */
  #onFailure(error: unknown): void {
    this.#options.logger[this.#isFailing ? "debug" : "warn"]("failed to renew the node session", { error });
    this.#isFailing = true;
  }

  async #renew(): Promise<void> {
    const { keys, leases, node, hrtime } = this.#options;
    const held = await keys.get(sessionKey(node.name), { consistency: "stale" });
    const session = held === undefined ? undefined : parseSession(held.value);
    if (session !== undefined && session.node !== node.id)
      throw new Error(`the session of ${node.name} belongs to the node ${session.node}`);
    // A different lease belongs to the previous daemon process.
    if (this.#lease === undefined || held?.lease !== this.#lease || session?.backByMs !== undefined)
      return this.#grant(sessionTtlMs, { node: node.id });
    const beforeNs = hrtime();
    try {
      const { ttlMs } = await leases.keepAlive(this.#lease, { timeoutMs: renewalTimeoutMs });
      await this.#extend(beforeNs, ttlMs);
    } catch (error) {
      if (!isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) throw error;
      this.#lease = undefined;
      await this.#grant(sessionTtlMs, { node: node.id });
    }
  }

  /** Puts the session under a new lease, unless another node has taken the name meanwhile. */
  async #grant(ttlMs: number, session: SessionRecord): Promise<void> {
    const { keys, leases, node, hrtime } = this.#options;
    const key = sessionKey(node.name);
    const held = await keys.get(key, { consistency: "linearizable" });
    const previous = held === undefined ? undefined : parseSession(held.value);
    if (previous !== undefined && previous.node !== node.id)
      throw new Error(`another node has a session under the name ${node.name}`);
    // The previous session expired, which invalidates its admissions.
    if (held === undefined) this.#sessions += 1;
    if (this.#hasInheritedDeadline) await this.#shortenInheritedDeadline(held?.lease);
    this.#hasInheritedDeadline = false;
    const { id } = await leases.grant({ ttlMs, holder: node.name }, { timeoutMs: sessionStopMs });
    const { succeeded } = await keys.txn({
      compare: [{ key, target: "modRevision", is: "=", value: held?.modRevision ?? 0 }],
      // oxlint-disable-next-line unicorn/no-thenable -- etcd's name for the success branch
      then: [{ type: "put", key, value: encodeSession(session), lease: id }],
      else: [],
    });
    if (!succeeded) {
      await leases.revoke(id);
      throw new Error(`the session of ${node.name} changed while it was renewed`);
    }
    // Renews at once, because the write has used up part of the lease.
    const beforeNs = hrtime();
    await leases.keepAlive(id, { timeoutMs: sessionStopMs });
    this.#lease = id;
    await this.#extend(beforeNs, ttlMs);
    if (previous?.backByMs !== undefined && held?.lease !== undefined) await this.#revokeRestartLease(held.lease);
  }

  /** While this lease exists, a restore assumes that the node may still be restarting and delays singletons by two minutes. */
  async #revokeRestartLease(lease: LeaseId): Promise<void> {
    const { leases, logger } = this.#options;
    try {
      await leases.revoke(lease, { timeoutMs: renewalTimeoutMs });
    } catch (error) {
      logger.debug("failed to revoke the lease of the restart; it will expire", { error });
    }
  }

  /**
   * After a planned restart the runtimes hold a deadline of two minutes. It must be shortened before the session moves to a short lease: the node
   * could be cut off right after that write.
   */
  async #shortenInheritedDeadline(inherited: LeaseId | undefined): Promise<void> {
    const { leases, hrtime } = this.#options;
    const beforeNs = hrtime();
    // Without a lease, this deadline stops the singletons now.
    if (inherited === undefined) return this.#extend(beforeNs, sessionTtlMs - sessionStopMs);
    await leases.keepAlive(inherited, { timeoutMs: sessionStopMs });
    await this.#extend(beforeNs, sessionTtlMs);
  }

  async #extend(beforeNs: bigint, ttlMs: number): Promise<void> {
    this.#untilNs = beforeNs + BigInt(ttlMs) * 1_000_000n;
    const runtimes = this.#options.runtimes.filter(({ manifest }) => manifest.sessions);
    await Promise.all(runtimes.map((runtime) => runtime.extendSession(this.#untilNs)));
  }
}
