/** The lock that lets one backup or restore run in a cluster. */
import type { LeaseId } from "@revoada/fabric";
import { type HeldLease, holdLease } from "@revoada/service-kit";
import { ignore } from "@revoada/utils";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";

const duty = "revoada.backup";
const ttlMs = 15_000;
const renewMs = 2_000;

const cleanups = new WeakMap<BackupHost, Promise<void>>();

/** The right to back up or restore. A lease outlives the restore of the catalog, and ends with its node. */
export type Lock = HeldLease;

export type Purpose = "backup" | "change of the repository" | "deletion" | "restore" | "verification";

/** Who has the lock, and what for. */
export interface LockOwner {
  readonly lease: LeaseId;
  readonly purpose: Purpose;
  readonly node: string;
}

/** Reads who has the lock. Unlike {@link lockHolder}, it is linearizable and needs no replica. */
export async function readHolder({ catalog }: BackupHost): Promise<LockOwner | undefined> {
  const held = (await catalog.leases.list()).find((one) => one.duty === duty);
  const [purpose, node = ""] = held?.holder?.split(" on ") ?? [];
  return held && { lease: held.id, purpose: purpose as Purpose, node };
}

/** Returns the holder in this node's replica, such as `backup on attic`. */
export function lockHolder({ catalog }: BackupHost): string | undefined {
  return catalog.leases.duties().find((held) => held.duty === duty)?.holder;
}

/** A lock in this node's name is from before a crash, if this run has taken none yet. */
async function releaseOwnLock(host: BackupHost): Promise<void> {
  const holder = await readHolder(host);
  if (holder?.node === host.nodeName) await host.catalog.leases.revoke(holder.lease);
}

/** Takes the lock, or rejects with `BACKUP_BUSY`. */
export async function takeLock(host: BackupHost, purpose: Purpose): Promise<Lock> {
  const { clock, catalog } = host;
  const holder = `${purpose} on ${host.nodeName}`;
  if (!cleanups.has(host)) cleanups.set(host, releaseOwnLock(host).catch(ignore("the lease expires by itself")));
  await cleanups.get(host);
  const lost = (): Error => new BackupError("BACKUP_FAILED", `the ${holder} lost contact with the cluster`);
  // Without the node's signal: a commit or a cleanup under the lock goes on while the node stops.
  const lock = await holdLease(
    { clock, catalog },
    { name: duty, holder, ttlMs, renewMs, releaseTimeoutMs: renewMs, lost },
  );
  if (lock !== undefined) return lock;
  throw new BackupError(
    "BACKUP_BUSY",
    `a ${lockHolder(host) ?? "backup"} is running; wait, or run: revoada backup cancel`,
  );
}
