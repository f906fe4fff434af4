/** What the service needs of its node. */
import type { ServiceHost } from "@revoada/fabric";

export type AppsHost = Pick<
  ServiceHost,
  | "node"
  | "directory"
  | "cluster"
  | "nodes"
  | "transport"
  | "objects"
  | "service"
  | "metrics"
  | "clock"
  | "logger"
  | "signal"
>;

/** Also the owner of its catalog keys, its folder, and the gossip key of the nodes that run it. */
export const serviceName = "apps";
