/** What the service needs of its node. */
import type { ServiceHost } from "@revoada/fabric";

export type NotifyHost = Pick<
  ServiceHost,
  | "node"
  | "directory"
  | "cluster"
  | "nodes"
  | "transport"
  | "catalog"
  | "service"
  | "clock"
  | "random"
  | "logger"
  | "signal"
>;

/** Also the owner of its catalog keys and its folder. */
export const serviceName = "notify";

export function hasQuorum({ cluster }: NotifyHost): boolean {
  return cluster.replica().consensus.status().quorum;
}
