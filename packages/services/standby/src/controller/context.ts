import type { ObjectValue, ObjectWrite, ResourceRef, Revision } from "@revoada/fabric";
import type { ClaimName } from "@revoada/pod-host/internal/volumes";
import type { EventRecord } from "@revoada/workload/internal/objects";
import type { VolumeRecord } from "../core/record.ts";
import type { StandbyHost } from "../host.ts";
import type { Peers } from "../peers.ts";
import type { ClusterCache } from "./cluster-cache.ts";

/** What the controller has for as long as its node leads. */
export interface ControllerContext extends Omit<StandbyHost, "node" | "transport"> {
  readonly cache: ClusterCache;
  readonly peers: Pick<Peers, "reports">;
  /** By id, the nodes of volumes that are being made. Claims that come side by side would otherwise all get the same. */
  readonly newPrimaries: Map<string, { readonly node: string; readonly atMs: number }>;
  readonly sessionTtlMs: () => number;
  /** For how long this leader has seen a member as not alive. */
  readonly awayMs: (node: string) => number;
  /** Starts to move a volume off its damaged primary, unless that is under way. */
  readonly handOver?: ((record: VolumeRecord, to: string) => void) | undefined;
  /** Carries out the requests of a claim, until `signal` aborts. */
  readonly serveClaim?: ((claim: ClaimName, signal: AbortSignal) => Promise<void>) | undefined;
  /** Asks a standby for a copy now. It may be lost. */
  readonly hurry?: ((record: VolumeRecord, node: string) => void) | undefined;
  readonly event: (record: Omit<EventRecord, "component">) => void;
}

/** An object at the revision that a decision rests on, with its next value if it changes. */
export interface Change {
  readonly ref: ResourceRef;
  readonly revision: Revision | 0;
  readonly next?: ObjectValue | "delete" | undefined;
}

/** False if one of the objects has changed meanwhile. */
export async function commit(
  { objects, signal }: Pick<StandbyHost, "objects" | "signal">,
  changes: readonly Change[],
): Promise<boolean> {
  const writes = changes.flatMap(({ ref, next }): readonly ObjectWrite[] => {
    if (next === undefined) return [];
    return [next === "delete" ? { type: "delete", ref } : { type: "put", ref, value: next }];
  });
  if (writes.length === 0) return true;
  const expect = changes.map(({ ref, revision }) => ({ ref, revision }));
  return (await objects.write({ expect, writes }, { signal })).succeeded;
}
