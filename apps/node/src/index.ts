/**
 * The reference node as a library: a client for the daemon of a data directory, and the daemon itself.
 *
 * @packageDocumentation
 */
export { applyManifests, type ApplyManifestsOptions } from "./apply-manifests.ts";
export { connectNode, type NodeClient } from "./client.ts";
export { type ConfigSources, loadConfig } from "./config/config.ts";
export type { NodeConfig } from "./config/node-config.ts";
export type { LogLevel } from "./config/node-config.ts";
export { startNode, type NodeEnd, type RunningNode, type StartOptions } from "./daemon/daemon.ts";
export { createLogger } from "./daemon/logger.ts";
export {
  version,
  type BlockLine,
  type ChainReport,
  type FormationLine,
  type FormationReport,
  type HealthReport,
  type MemberStatusLine,
  type NodeStatus,
} from "@revoada/host/client";
