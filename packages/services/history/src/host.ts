/** What the service needs of its node. */
import type { ServiceHost } from "@revoada/fabric";

export type HistoryHost = Pick<
  ServiceHost,
  "nodes" | "access" | "catalog" | "objects" | "faces" | "service" | "clock" | "random" | "logger" | "signal"
>;

/** Also the owner of its catalog keys, and the gossip key of the nodes that run it. */
export const serviceName = "history";
