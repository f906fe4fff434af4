/** Keeps package upgrades from restarting daemons during a run. They take turns under a lease, in all releases, and a run takes the same one. */
import { isFabricError, type Lease, type LeaseId, type ServiceHost } from "@revoada/fabric";
import { unlessCode } from "@revoada/utils";

const duty = "upgrade";
/** An upgrade prints it after "it is the turn of". */
const holder = "a run of revoada reboot";
/** The turn is renewed before the reboot, and has to last through three steps. */
const timeoutsPerTurn = 4;

type TurnHost = Pick<ServiceHost, "catalog" | "signal">;

export function isUpgradeTurn(lease: Lease): boolean {
  return lease.duty === duty && lease.holder !== holder;
}

/** Takes the turn, or renews it. False if an upgrade has it. */
export async function takeTurn({ catalog: { leases }, signal }: TurnHost, timeoutMs: number): Promise<boolean> {
  const own = (await leases.list({ signal })).find((lease) => lease.duty === duty && lease.holder === holder);
  try {
    if (own === undefined) await leases.grant({ duty, holder, ttlMs: timeoutsPerTurn * timeoutMs }, { signal });
    else await leases.keepAlive(own.id, { signal });
    return true;
  } catch (error) {
    if (isFabricError(error, "CATALOG_DUTY_HELD")) return false;
    throw error;
  }
}

/** The lease of the turn, if a run has it. It reads the local replica, so call it on the leader. */
export function heldTurn({ catalog }: TurnHost): LeaseId | undefined {
  return catalog.leases.duties().find((held) => held.duty === duty && held.holder === holder)?.lease;
}

export async function releaseTurn(host: TurnHost): Promise<void> {
  const { catalog, signal } = host;
  const lease = heldTurn(host);
  if (lease !== undefined) await catalog.leases.revoke(lease, { signal }).catch(unlessCode("CATALOG_LEASE_NOT_FOUND"));
}
