import type { Protocol } from "@revoada/fabric";

/** Carries one connection to a worker's port. The worker sends its address, the other node one byte once it is ready, then both the bytes of TLS. */
export const kubeletProtocol: Protocol = { name: "/revoada/kubelet/1", channel: "bulk" };

/** To the port of one node. */
export const maxConnections = 128;
