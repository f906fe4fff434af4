/** A lease of the catalog that is renewed while its holder works. */
import { FabricError, type Fence, isFabricError, type LeaseId, type ServiceHost } from "@revoada/fabric";
import { ignore, sleepAligned, unlessCode } from "@revoada/utils";
import { checkOptions, requireFirst, type Rules } from "./options.ts";

/** A new leader restarts all leases, so an election must not end the work. */
const defaultSilenceMs = 60_000;

/** Options of {@link holdLease}. */
export interface HoldLeaseOptions {
  /** Only one lease of a name exists in the cluster. Lower-case letters, digits, dots and dashes. */
  readonly name: string;
  /** Shown to others. At most 128 characters. */
  readonly holder?: string;
  /** How long the lease outlasts a node that has died. Default: 15 s. */
  readonly ttlMs?: number;
  /** Default: a third of `ttlMs`. */
  readonly renewMs?: number;
  /** Ends a lease of the same name and `holder` first, as one from before a restart. Only for work that a node does once at a time. */
  readonly replacesOwn?: boolean;
  /** How long the work goes on without a confirmed renewal. `Infinity` suits work whose every effect is fenced. Default: 60 s, or three times `renewMs`. */
  readonly maxSilenceMs?: number;
  /** How long the disposal waits for the cluster to end the lease. Default: 1 s. */
  readonly releaseTimeoutMs?: number;
  /** Replaces `SERVICE_LEASE_LOST`. `why` completes "the lease …". */
  readonly lost?: (why: string) => Error;
}

/** A lease that is renewed until it is disposed of. */
export interface HeldLease extends AsyncDisposable {
  /** Keys and objects that are written with it are deleted when the lease ends. */
  readonly id: LeaseId;
  /** Makes a write fail once the lease has ended. Only this is safe: a node that is cut off learns of the end late. */
  readonly fence: Fence;
  /** Aborts with `SERVICE_LEASE_LOST` when the cluster has ended the lease, or has confirmed no renewal for `maxSilenceMs`. Also at disposal, and with the host's. */
  readonly signal: AbortSignal;
  /** Rejects unless the lease is held now. Call it before a step that no fence protects. */
  confirm(): Promise<void>;
}

/** What a lease needs of a node. */
export interface LeaseHost extends Pick<ServiceHost, "clock"> {
  readonly catalog: Pick<ServiceHost["catalog"], "leases">;
  readonly signal?: AbortSignal | undefined;
}

const optionRules: Rules<HoldLeaseOptions> = {
  name: "string",
  holder: "string",
  ttlMs: "number",
  renewMs: "number",
  replacesOwn: "boolean",
  maxSilenceMs: "number",
  releaseTimeoutMs: "number",
  lost: "function",
};

function leaseLost(why: string): Error {
  return new FabricError("SERVICE_LEASE_LOST", `the lease ${why}`, { retryable: true });
}

/** Renews a lease that has just been granted. Without a name it excludes nobody, and has no fence. */
export function keepLease(
  host: LeaseHost,
  id: LeaseId,
  renewMs: number,
  options: Pick<HoldLeaseOptions, "maxSilenceMs" | "releaseTimeoutMs" | "lost"> = {},
): Omit<HeldLease, "fence"> {
  const {
    maxSilenceMs = Math.max(defaultSilenceMs, 3 * renewMs),
    releaseTimeoutMs = 1_000,
    lost = leaseLost,
  } = options;
  const { clock } = host;
  const { leases } = host.catalog;
  const end = new AbortController();
  const signal = AbortSignal.any([end.signal, host.signal ?? end.signal]);
  const lose = (why: string): void => end.abort(lost(why));
  // A timer of its own, because a renewal may hang.
  const startWatchdog = (): (() => void) =>
    maxSilenceMs === Infinity ? () => {} : clock.schedule(maxSilenceMs, () => lose("could not be renewed"));
  let stopWatchdog = startWatchdog();
  signal.addEventListener("abort", () => stopWatchdog(), { once: true });
  if (signal.aborted) stopWatchdog();
  const renew = async (wait: { readonly timeoutMs?: number }): Promise<void> => {
    signal.throwIfAborted();
    await leases.keepAlive(id, { ...wait, signal }).catch((error: unknown) => {
      if (isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) lose("has ended");
      else throw error;
    });
    signal.throwIfAborted();
    stopWatchdog();
    stopWatchdog = startWatchdog();
  };
  const keepRenewing = async (): Promise<void> => {
    while (!signal.aborted) {
      await sleepAligned(renewMs, { clock, signal });
      await renew({ timeoutMs: renewMs }).catch(ignore("the signal tells when the lease is lost"));
    }
  };
  void keepRenewing();
  return {
    id,
    signal,
    confirm: () => renew({}),
    async [Symbol.asyncDispose]() {
      lose("was released");
      await leases.revoke(id, { timeoutMs: releaseTimeoutMs }).catch(ignore("the lease expires by itself"));
    },
  };
}

/**
 * Takes the lease of a name, or resolves with undefined if another has it.
 *
 * @example
 * ```ts
 * await using lease = await holdLease(host, { name: "door.oil" });
 * if (lease !== undefined) await oilHinges(lease.fence, lease.signal);
 * ```
 */
export async function holdLease(host: LeaseHost, options: HoldLeaseOptions): Promise<HeldLease | undefined> {
  requireFirst("holdLease", "host", host, "catalog");
  checkOptions("holdLease", options, optionRules, ["name"]);
  const { name: duty, holder = "", ttlMs = 15_000, renewMs = Math.floor(ttlMs / 3), replacesOwn = false } = options;
  const { leases } = host.catalog;
  const wait = host.signal && { signal: host.signal };
  if (replacesOwn) {
    if (holder === "")
      throw new FabricError("FABRIC_INVALID_VALUE", `the lease ${duty} needs a holder for replacesOwn`);
    const own = leases.duties().find((held) => held.duty === duty && held.holder === holder);
    if (own !== undefined) await leases.revoke(own.lease, wait).catch(unlessCode("CATALOG_LEASE_NOT_FOUND"));
  }
  const lease = await leases.grant({ ttlMs, duty, holder }, wait).catch(unlessCode("CATALOG_DUTY_HELD"));
  return lease && { ...keepLease(host, lease.id, renewMs, options), fence: { duty, token: lease.token } };
}
