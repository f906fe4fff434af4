import type { ClusterNodes, Leases, PlacementStrategy, Random, SessionStrategy } from "@revoada/fabric";
import type { ObjectCodec } from "@revoada/fabric/objects";
import type { WriteReviewer } from "../faces/write-reviewer.ts";

/** Options of {@link workloadDuty}. */
export interface WorkloadDutyOptions {
  /** The encoding of objects in the catalog. */
  readonly codec: ObjectCodec;
  /** The members. With a `WitnessedNodes`, a crashed daemon or an outage of the whole network moves no pods. */
  readonly nodes: () => ClusterNodes;
  readonly random: Random;
  /** The placement policy of the active strategy. */
  readonly placement: () => PlacementStrategy;
  /** The session settings of the active strategy. */
  readonly sessions?: () => SessionStrategy | undefined;
  /** How long an Event is kept after it last happened. Default: an hour. */
  readonly eventKeepMs?: number | undefined;
  /** The catalog's leases. Without them, a restore does not wait for the singletons of a node that was removed during a planned restart. */
  readonly leases?: Pick<Leases, "list">;
  /** The certificate of the cluster's authority, as PEM: each namespace gets a copy in the ConfigMap `kube-root-ca.crt`. */
  readonly certificateAuthority?: () => Promise<string>;
  /** Runs admission policies and webhooks on the controllers' writes. Without it, new pods wait for an API server, and collectors delete nothing that a rule matches. */
  readonly reviewer?: WriteReviewer | undefined;
  /** Calls `listener` when that certificate may have changed, until the returned function is called. */
  readonly onAuthorityChange?: (listener: () => void) => () => void;
}
