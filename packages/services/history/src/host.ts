/** What the service needs of its node. */
import type { ServiceHost } from "@revoada/fabric";

export type HistoryHost = Pick<
  ServiceHost,
  "nodes" | "access" | "catalog" | "objects" | "faces" | "service" | "clock" | "random" | "logger" | "signal"
>;

/** Names the service, and owns its private keys in the catalog. */
export const serviceName = "history";
