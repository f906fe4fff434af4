/** The lease of the master that orders. A singleton duty would renew one while the service is off, and could not prefer masters with lego. */
import { type Fence, isFabricError } from "@revoada/fabric";
import { ignore, sleepAligned, unlessCode } from "@revoada/utils";
import { dutyName, type HttpsHost } from "./host.ts";

const ttlMs = 15_000;
const renewMs = 5_000;
const releaseTimeoutMs = 1_000;

export interface Tenure extends AsyncDisposable {
  readonly fence: Fence;
  /** Aborts when the lease has ended. */
  readonly signal: AbortSignal;
}

/** Undefined if another master has it. */
export async function takeTenure(host: HttpsHost): Promise<Tenure | undefined> {
  const { node, clock } = host;
  const { leases } = host.catalog;
  const held = leases.duties().find(({ duty }) => duty === dutyName);
  if (held !== undefined && held.holder !== node.id) return undefined;
  const end = new AbortController();
  const signal = AbortSignal.any([end.signal, host.signal]);
  // It is from before a restart.
  if (held !== undefined) await leases.revoke(held.lease, { signal }).catch(unlessCode("CATALOG_LEASE_NOT_FOUND"));
  const lease = await leases
    .grant({ ttlMs, duty: dutyName, holder: node.id }, { signal })
    .catch(unlessCode("CATALOG_DUTY_HELD"));
  if (lease === undefined) return undefined;
  const renew = async (): Promise<void> => {
    while (!signal.aborted) {
      // Without a quorum it goes on, so that a certificate under way is not lost. A new order needs a fenced write.
      await leases.keepAlive(lease.id, { signal, timeoutMs: renewMs }).catch((error: unknown) => {
        if (isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) end.abort();
      });
      await sleepAligned(renewMs, { clock, signal });
    }
  };
  void renew();
  return {
    signal,
    fence: { duty: dutyName, token: lease.token },
    async [Symbol.asyncDispose]() {
      end.abort();
      await leases.revoke(lease.id, { timeoutMs: releaseTimeoutMs }).catch(ignore("the lease expires by itself"));
    },
  };
}
