import { isFabricError, type ResourceRef, type Revision } from "@revoada/fabric";
import type { Informer } from "@revoada/workload/controller";
import { addressPoolRef } from "@revoada/workload/internal/objects";
import type { PodHostNeeds } from "../needs.ts";
import { claimKind } from "./core/claim.ts";
import { restartMs } from "./core/tenure.ts";
import type { KeeperPorts } from "./keeper-ports.ts";

const timeoutMs = 2_000;

export function claimRef(address: string): ResourceRef {
  return { group: addressPoolRef.group, kind: claimKind, name: address };
}

function unlessEnded<Result>(call: Promise<Result>): Promise<Result | undefined> {
  return call.catch((error: unknown) => {
    if (!isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) throw error;
    return undefined;
  });
}

/** The leases and the claim of one address. */
export function catalogPorts(
  address: string,
  { node, catalog: { leases }, objects }: PodHostNeeds,
  informer: Informer,
): Pick<KeeperPorts, "leases" | "write"> {
  const ref = claimRef(address);
  const head = { apiVersion: `${addressPoolRef.group}/v1`, kind: claimKind, metadata: { name: address } };
  return {
    leases: {
      grant: async (ttlMs) => (await leases.grant({ ttlMs, holder: node.name }, { timeoutMs })).id,
      renew: async (lease) => (await unlessEnded(leases.keepAlive(lease, { timeoutMs }))) !== undefined,
      revoke: async (lease) => {
        await unlessEnded(leases.revoke(lease, { timeoutMs }));
      },
      async remainingMs({ lease, holder }) {
        const status = await unlessEnded(leases.timeToLive(lease, { timeoutMs }));
        // The id in a claim from another cluster's snapshot may be that of any lease here.
        return status?.holder !== holder || status.ttlMs > restartMs ? undefined : status.remainingMs;
      },
    },
    async write(claim, revision) {
      const signal = AbortSignal.timeout(timeoutMs);
      const value = claim && { ...head, spec: { ...claim } };
      const result = await objects.write(
        {
          expect: [{ ref, revision: revision as Revision }],
          writes: [value === undefined ? { type: "delete", ref } : { type: "put", ref, value }],
        },
        { signal },
      );
      if (result.succeeded) await informer.synced(result.revision, signal);
    },
  };
}
