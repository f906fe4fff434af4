import type { Catalog, ClusterNodes, Leases, Messenger, ServiceHost } from "@revoada/fabric";

/** What the controller and the holders of volumes need of their node. */
export interface StandbyHost extends Pick<
  ServiceHost,
  "objects" | "clock" | "random" | "logger" | "metrics" | "signal"
> {
  readonly node: Pick<ServiceHost["node"], "id" | "name">;
  readonly nodes: Pick<ClusterNodes, "list" | "formation" | "leader" | "onChange">;
  readonly catalog: Pick<Catalog, "get" | "range"> & { readonly leases: Pick<Leases, "timeToLive"> };
  readonly transport: Pick<Messenger, "request" | "send" | "open">;
}
