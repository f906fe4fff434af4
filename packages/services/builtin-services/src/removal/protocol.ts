import type { Protocol } from "@revoada/fabric";

/** A node with a worker or observer token may not read the state of backups, so it asks a voter about its own volumes. */
export const ownVolumesProtocol: Protocol = { name: "/revoada/own-volumes/1", channel: "bulk" };
