import {
  type CatalogEntry,
  type CatalogOperation,
  type Clock,
  type Compare,
  isFabricError,
  type LeaseId,
  type Leases,
  type Logger,
  type NodeId,
  type PrivateCatalog,
  type RuntimeWatchdog,
} from "@revoada/fabric";
import type { SessionTimings } from "@revoada/fabric/internal";
import { alignedDelayMs, ignore, TaskFailures } from "@revoada/utils";
import { killBeforeEndMs } from "@revoada/utils/runtime";
import { patienceKey } from "../contract/patience.ts";
import {
  encodeSession,
  type NodeSession,
  parseSession,
  sessionKey,
  sessionRenewMs,
  sessionRestartTtlMs,
  sessionVersion,
} from "../contract/session.ts";

/** The time between attempts once a renewal is overdue. They overlap, so that none waits for a request that was lost. */
const overdueRenewMs = 250;
/** Bounds the number of open attempts. */
const renewalTimeoutMs = 3_000;
/** A node counts as returning for this long after a gap in its renewals. */
const returningMs = 15_000;

export interface SessionLeaseOptions {
  readonly node: { readonly id: NodeId; readonly name: string; readonly formerIds?: readonly NodeId[] | undefined };
  /** The private keys of `workloadKeys`. */
  readonly keys: PrivateCatalog;
  readonly leases: Leases;
  readonly timings: () => SessionTimings;
  readonly runtimes: readonly RuntimeWatchdog[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** `process.hrtime.bigint()`: all processes of the machine share it. */
  readonly hrtime: () => bigint;
}

interface HeldLease {
  readonly id: LeaseId;
  readonly ttlMs: number;
}

function nanoseconds(durationMs: number): bigint {
  return BigInt(durationMs) * 1_000_000n;
}

function isAt(key: Uint8Array, entry: CatalogEntry | undefined): Compare {
  return { key, target: "modRevision", is: "=", value: entry?.modRevision ?? 0 };
}

/**
 * Renews the lease under which this node may run singleton pods.
 *
 * The node measures the lease from before each renewal and the leader from after it, so the runtimes kill the pods before the lease expires.
 */
export class SessionLease implements AsyncDisposable {
  /** Rises when a session begins after the previous one has expired. */
  number = 0;
  readonly #options: SessionLeaseOptions;
  /** The lease that the session key is known to have. */
  #lease: HeldLease | undefined;
  /** The lease whose session record this process has written. */
  #written: LeaseId | undefined;
  #writtenRevision = 0;
  #renewedNs: bigint | undefined;
  #stopNs = 0n;
  #gapNs: bigint | undefined;
  #hasExtended = false;
  /** When the last successful renewal was answered. */
  #answeredNs: bigint | undefined;
  readonly #failures: TaskFailures;
  #isClosed = false;
  #isLong = false;
  #cancel: () => void = () => undefined;
  #establishing: Promise<void> | undefined;

  constructor(options: SessionLeaseOptions) {
    this.#options = options;
    this.#failures = new TaskFailures("failed to renew the node session", { ...options, expectedLevel: "warn" });
  }

  start(): void {
    this.#cancel = this.#options.clock.schedule(0, () => this.#tick());
  }

  /** True while singletons may start. */
  get isOpen(): boolean {
    return this.#options.hrtime() < this.#stopNs;
  }

  /** True during a gap in the renewals and shortly after it. Controllers may have taken the node for lost. */
  get isReturning(): boolean {
    const sinceGapNs = this.#gapNs === undefined ? undefined : this.#options.hrtime() - this.#gapNs;
    return this.#isOverdue() || (sinceGapNs !== undefined && sinceGapNs < nanoseconds(returningMs));
  }

  /** Extends the session to two minutes and stops renewing it. */
  async prepareRestart(): Promise<void> {
    await this[Symbol.asyncDispose]();
    const backByMs = this.#options.clock.wallMs() + sessionRestartTtlMs;
    await this.#replaceLease(await this.#read(), sessionRestartTtlMs, { backByMs });
  }

  /** Moves the session to a lease of two minutes, or back to one of the strategy's length. Renewals go on. */
  async setLong(isLong: boolean): Promise<void> {
    this.#isLong = isLong;
    await this.#establishing?.catch(ignore("its caller gets the error"));
    await this.#establish();
  }

  /** Gives the session up, so that no replacement waits for it to expire. Does nothing unless the runtimes confirm that no program runs. */
  async end(isIdle: () => Promise<boolean>): Promise<void> {
    await this[Symbol.asyncDispose]();
    const lease = this.#lease;
    if (lease === undefined || !(await isIdle())) return;
    // A renewal that is under way must not move the deadline again.
    this.#lease = undefined;
    const { ttlMs } = this.#options.timings();
    // From here on the runtimes refuse a start that was still on its way.
    await this.#extend(this.#options.hrtime() - nanoseconds(ttlMs), ttlMs);
    if (await isIdle()) await this.#revoke(lease.id);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#failures.clear();
    this.#cancel();
    await this.#establishing?.catch(ignore("its caller gets the error"));
  }

  #ttlMs(): number {
    return this.#isLong ? sessionRestartTtlMs : this.#options.timings().ttlMs;
  }

  #isOverdue(sinceNs = this.#renewedNs): boolean {
    const nowNs = this.#options.hrtime();
    return sinceNs !== undefined && nowNs - sinceNs > nanoseconds(1.5 * sessionRenewMs);
  }

  #tick(): void {
    const { clock, hrtime } = this.#options;
    if (this.#isOverdue()) this.#gapNs = hrtime();
    // A replica whose answers are only late is overloaded, and more attempts by every node would keep it so.
    const isUrgent =
      this.#renewedNs === undefined || (this.#isOverdue() && this.#isOverdue(this.#answeredNs) && this.isOpen);
    const delayMs = isUrgent ? overdueRenewMs : alignedDelayMs(sessionRenewMs, clock);
    this.#cancel = clock.schedule(delayMs, () => this.#tick());
    this.#renew().then(
      () => this.#failures.clear(),
      (error: unknown) => {
        if (!this.#isClosed) this.#failures.record(error);
      },
    );
  }

  async #renew(): Promise<void> {
    const { leases, hrtime } = this.#options;
    const lease = this.#lease;
    if (lease === undefined || (await this.#hasLostKey(lease.id))) return this.#establish();
    const beforeNs = hrtime();
    try {
      await leases.keepAlive(lease.id, { timeoutMs: renewalTimeoutMs });
    } catch (error) {
      if (!isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) throw error;
      return this.#establish();
    }
    this.#answeredNs = hrtime();
    // An answer can be overtaken by a later one, or by a change of the lease.
    if (this.#lease === lease && beforeNs > (this.#renewedNs ?? 0n)) await this.#extend(beforeNs, lease.ttlMs);
    if (this.#written !== lease.id || lease.ttlMs !== this.#ttlMs()) await this.#establish();
  }

  /** A replica that lags behind this node's own write of the session key cannot tell. */
  async #hasLostKey(lease: LeaseId): Promise<boolean> {
    const { keys, node } = this.#options;
    if (keys.revision() < this.#writtenRevision) return false;
    const held = await keys.get(sessionKey(node.name), { consistency: "stale", isUrgent: true });
    return held?.lease !== lease;
  }

  #establish(): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    return (this.#establishing ??= this.#takeSession().finally(() => (this.#establishing = undefined)));
  }

  /** The session key. Throws if another node has taken the name. */
  async #read(): Promise<CatalogEntry | undefined> {
    const { keys, node } = this.#options;
    const held = await keys.get(sessionKey(node.name), { consistency: "linearizable" });
    // A key without a lease comes from a snapshot, and backs no program.
    const holder = held?.lease === undefined ? node.id : parseSession(held.value).node;
    if (holder !== node.id && node.formerIds?.includes(holder) !== true)
      throw new Error(`the session of ${node.name} belongs to the node ${holder}`);
    return held;
  }

  /** Continues the lease of the previous daemon if it fits, which needs no write before the first renewal. */
  async #takeSession(): Promise<void> {
    const { leases, hrtime } = this.#options;
    const held = await this.#read();
    const ttlMs = this.#ttlMs();
    if (held?.lease === undefined) return this.#replaceLease(held, ttlMs);
    const beforeNs = hrtime();
    const inherited = await leases.keepAlive(held.lease, { timeoutMs: renewalTimeoutMs });
    this.#lease = inherited.ttlMs === ttlMs ? { id: held.lease, ttlMs } : undefined;
    // After a planned restart the runtimes hold a deadline of two minutes. It must be shortened before the session moves to a short lease: the
    // node could be cut off right after that write.
    await this.#extend(beforeNs, Math.min(inherited.ttlMs, ttlMs));
    if (this.#lease === undefined) return this.#replaceLease(held, ttlMs);
    // The write also defeats one that the previous daemon may have sent.
    if (this.#written !== held.lease) await this.#write(held, held.lease);
  }

  async #replaceLease(held: CatalogEntry | undefined, ttlMs: number, record: Partial<NodeSession> = {}): Promise<void> {
    const { leases, node, hrtime, timings } = this.#options;
    // Until the outcome of the write is known, the key may have either lease.
    this.#lease = undefined;
    // The previous session expired, which invalidates its admissions.
    if (held === undefined) this.number += 1;
    if (held === undefined && this.#written !== undefined) {
      this.#options.logger.warn("the node's session has expired");
      this.#written = undefined;
    }
    // Nothing backs the deadline of the previous daemon. This one stops the singletons now.
    if (!this.#hasExtended && held?.lease === undefined)
      await this.#extend(hrtime() - nanoseconds(timings().stopMs), timings().ttlMs);
    const { id } = await leases.grant({ ttlMs, holder: node.name }, { timeoutMs: timings().stopMs });
    await this.#write(held, id, record);
    // Renews at once, because the write has used up part of the lease.
    const beforeNs = hrtime();
    await leases.keepAlive(id, { timeoutMs: renewalTimeoutMs });
    this.#lease = { id, ttlMs };
    await this.#extend(beforeNs, ttlMs);
    if (held?.lease !== undefined) await this.#revoke(held.lease);
  }

  async #write(held: CatalogEntry | undefined, lease: LeaseId, record: Partial<NodeSession> = {}): Promise<void> {
    const { keys, node } = this.#options;
    const key = sessionKey(node.name);
    const value = encodeSession({ node: node.id, version: sessionVersion, ...record });
    const compare = [isAt(key, held)];
    const then: CatalogOperation[] = [{ type: "put", key, value, lease }];
    // Controllers count patience from the end of a session. The new revision tells one that has missed this session to count again.
    const patience =
      held === undefined ? await keys.get(patienceKey(node.name), { consistency: "linearizable" }) : undefined;
    if (patience !== undefined) {
      compare.push(isAt(patience.key, patience));
      then.push({ type: "put", key: patience.key, value: patience.value });
    }
    const { succeeded, revision } = await keys.txn({ compare, then, else: [] });
    if (succeeded) {
      this.#written = lease;
      this.#writtenRevision = revision;
      return;
    }
    this.#lease = undefined;
    throw new Error(`the session of ${node.name} changed while it was renewed`);
  }

  /** While the lease of a restart exists, a restore assumes that the node may still be restarting and delays singletons by two minutes. */
  async #revoke(lease: LeaseId): Promise<void> {
    const { leases, logger } = this.#options;
    try {
      await leases.revoke(lease, { timeoutMs: renewalTimeoutMs });
    } catch (error) {
      logger.debug("failed to revoke a lease of the session; it will expire", { error });
    }
  }

  /** Sets the deadline for a lease of `leaseMs` that was renewed after `beforeNs`. */
  async #extend(beforeNs: bigint, leaseMs: number): Promise<void> {
    const { stopMs, killMs, ttlMs } = this.#options.timings();
    // A lease is shorter than the strategy's until it has been replaced after a change.
    const scale = Math.min(1, leaseMs / ttlMs);
    const killNs = beforeNs + nanoseconds(leaseMs - Math.ceil(scale * (ttlMs - killMs)));
    const graceMs = Math.floor(scale * (killMs - stopMs));
    this.#stopNs = killNs - nanoseconds(graceMs);
    if (this.isOpen) this.#renewedNs = beforeNs;
    const untilNs = killNs + nanoseconds(killBeforeEndMs);
    const runtimes = this.#options.runtimes.filter(({ manifest }) => manifest.sessions);
    await Promise.all(runtimes.map((runtime) => runtime.extendSession(untilNs, { graceMs })));
    this.#hasExtended = true;
  }
}
