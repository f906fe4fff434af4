import type { PlacementStrategy } from "@revoada/fabric";
import { type SessionTimings, sessionTimings } from "@revoada/fabric/internal";
import type { NodePatience } from "../../contract/patience.ts";
import type { NodeSession, PodClaim } from "../../contract/session.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { ClusterMember, ClusterView, Known } from "./cluster-view.ts";
import { KnownKinds } from "./known-kinds.ts";
import { ObjectIndex } from "./object-index.ts";

/** The mutable state behind a {@link ClusterView}. */
export class ClusterState implements ClusterView {
  readonly index: ObjectIndex;
  readonly kinds: KnownKinds = new KnownKinds();
  members: ReadonlyMap<string, ClusterMember> = new Map();
  readonly silentSinceMs: Map<string, number> = new Map();
  readonly sessions: Map<string, Known<NodeSession>> = new Map();
  silences: ClusterView["silences"] = new Map();
  readonly sessionlessSinceMs: Map<string, number> = new Map();
  readonly patience: Map<string, Known<NodePatience>> = new Map();
  sessionTimings: SessionTimings = sessionTimings();
  readonly claims: Map<string, Known<PodClaim>> = new Map();
  readonly overwritten: Map<string, KubernetesObject> = new Map();
  readonly loadedNamespaces: Map<string, "partly" | "fully"> = new Map();
  areSessionsComplete = true;
  placement: PlacementStrategy = { policy: "none" };
  isDryRun = false;
  eventKeepMs: number | undefined;
  certificateAuthority: string | undefined;

  constructor(index: ObjectIndex = new ObjectIndex()) {
    this.index = index;
  }
}
