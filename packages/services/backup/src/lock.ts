import { type Fence, isFabricError, type LeaseId } from "@revoada/fabric";
import { ignore, sleep } from "@revoada/utils";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";

const duty = "revoada.backup";
const ttlMs = 15_000;
const renewMs = 2_000;
/** A new leader restarts leases, so an election does not end the work. */
const maxSilenceMs = 60_000;

const cleanups = new WeakMap<BackupHost, Promise<void>>();

/** The right to back up or restore. A lease outlives the restore of the catalog, and ends with its node. */
export interface Lock extends AsyncDisposable {
  readonly lease: LeaseId;
  readonly fence: Fence;
  /** Aborts when the lock is lost. */
  readonly signal: AbortSignal;
  /** Rejects unless it is still held. For steps that no fence protects. */
  confirm(): Promise<unknown>;
}

export type Purpose = "backup" | "change of the repository" | "deletion" | "restore" | "verification";

export interface Holder {
  readonly lease: LeaseId;
  readonly purpose: Purpose;
  readonly node: string;
}

/** Unlike {@link lockHolder}, it is linearizable and needs no replica. */
export async function readHolder({ catalog }: BackupHost): Promise<Holder | undefined> {
  const held = (await catalog.leases.list()).find((one) => one.duty === duty);
  const [purpose, node = ""] = held?.holder?.split(" on ") ?? [];
  return held && { lease: held.id, purpose: purpose as Purpose, node };
}

/** Such as `backup on attic`. */
export function lockHolder({ catalog }: BackupHost): string | undefined {
  return catalog.leases.duties().find((held) => held.duty === duty)?.holder;
}

/** A lock in this node's name is from before a crash, if this run has taken none yet. */
async function releaseOwnLock(host: BackupHost): Promise<void> {
  const holder = await readHolder(host);
  if (holder?.node === host.nodeName) await host.catalog.leases.revoke(holder.lease);
}

export async function takeLock(host: BackupHost, purpose: Purpose): Promise<Lock> {
  const { clock, catalog } = host;
  const holder = `${purpose} on ${host.nodeName}`;
  if (!cleanups.has(host)) cleanups.set(host, releaseOwnLock(host).catch(ignore("the lease expires by itself")));
  await cleanups.get(host);
  const { id, token } = await catalog.leases.grant({ ttlMs, duty, holder }).catch((error: unknown) => {
    if (!isFabricError(error, "CATALOG_DUTY_HELD")) throw error;
    throw new BackupError(
      "BACKUP_BUSY",
      `a ${lockHolder(host) ?? "backup"} is running; wait, or run: revoada backup cancel`,
    );
  });
  const end = new AbortController();
  const { signal } = end;
  const confirm = (): Promise<unknown> => catalog.leases.keepAlive(id, { signal });
  const renew = async (): Promise<void> => {
    for (let renewedMs = clock.monotonicMs(); !signal.aborted; await sleep(renewMs, { clock, signal })) {
      try {
        await confirm();
        renewedMs = clock.monotonicMs();
      } catch (error) {
        if (isFabricError(error, "CATALOG_LEASE_NOT_FOUND") || clock.monotonicMs() - renewedMs > maxSilenceMs)
          end.abort(new BackupError("BACKUP_FAILED", `the ${holder} lost contact with the cluster`));
      }
    }
  };
  void renew();
  return {
    signal,
    confirm,
    lease: id,
    fence: { duty, token },
    async [Symbol.asyncDispose]() {
      end.abort();
      await catalog.leases.revoke(id, { timeoutMs: renewMs }).catch(ignore("the lease expires by itself"));
    },
  };
}
