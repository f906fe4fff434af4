/** What services give the node itself, which passes it on to its faces. */
import type { AgentAccess } from "./agent.ts";
import type { ClusterOverview } from "./overview.ts";
import { type ServiceKey, serviceKey } from "./service-key.ts";

/** The default addresses of pods. */
export const defaultPodRange = "10.244.0.0/16";

/** How a node reaches the pods of its cluster. */
export interface PodAccess {
  /** Logs, commands and ports of pods, on whatever node they run. */
  readonly agents: AgentAccess;
  /** Undefined for {@link defaultPodRange}. */
  readonly podRange: string | undefined;
}

/** A node serves faces only if a service offers this. */
export const podAccessKey: ServiceKey<PodAccess> = serviceKey("revoada.pod-access");

/** Incidents, health, backups, addresses and volumes, as the node sees them. */
export const overviewKey: ServiceKey<ClusterOverview> = serviceKey("revoada.overview");
