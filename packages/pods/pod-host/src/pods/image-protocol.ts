import type { Protocol } from "@revoada/fabric";

/** Apart from `peer-images.ts`, which a node loads only once a registry has failed. */
export const imageProtocol: Protocol = { name: "/revoada/images/1", channel: "bulk" };
