import type { Protocol } from "@revoada/fabric";

/** The owner of the private keys, and the gossip key of nodes that can record incidents. */
export const incidentOwner = "incidents";
/** Every write of incidents compares and replaces this key. */
export const cursorKey: Uint8Array = Buffer.from("cursor");
/** The request is the id of a dead node, or empty. The answer is a {@link Testimony} in JSON. */
export const incidentProtocol: Protocol = { name: "/revoada/incidents/1", channel: "bulk" };

/** What a node has observed, as ages, which need no common clock. */
export interface Testimony {
  /** Since the last heartbeat of the dead node. */
  readonly silentMs?: number | undefined;
  /** Since it has a quorum. */
  readonly quorumMs?: number | undefined;
}
