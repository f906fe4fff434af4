import type { Protocol } from "@revoada/fabric";

/** The cluster's own protocols. Their names carry their versions. */
export const protocols: Readonly<
  Record<
    | "seal"
    | "chain"
    | "sealed"
    | "join"
    | "namedJoin"
    | "dialledJoin"
    | "admit"
    | "name"
    | "names"
    | "proof"
    | "removed"
    | "depart"
    | "succeed"
    | "operator"
    | "lease"
    | "approval"
    | "path"
    | "fullSizePath"
    | "reach"
    | "time",
    Protocol
  >
> = {
  /** Leader → voter: sign this head. */
  seal: { name: "/revoada/seal/1", channel: "consensus" },
  /** Any node → any node: the sealed chain above a height. */
  chain: { name: "/revoada/chain/1", channel: "gossip" },
  /** Leader → nodes without a replica: there is a newer seal to ask for. */
  sealed: { name: "/revoada/sealed/1", channel: "gossip" },
  /** Newcomer → any node, with a token. */
  join: { name: "/revoada/join/1", channel: "join" },
  /** The same, with the name that the newcomer asks for. Only 0.6.0 and earlier releases send it. */
  namedJoin: { name: "/revoada/join/2", channel: "join" },
  /** The same, from a newcomer that may ask to be dialled back first. */
  dialledJoin: { name: "/revoada/join/3", channel: "join" },
  /** A member → leader: confirm and commit my name. */
  name: { name: "/revoada/name/1", channel: "gossip" },
  /** A node without a replica → replica: the committed names. */
  names: { name: "/revoada/names/1", channel: "gossip" },
  /** Any node → leader: a newcomer's request, with the binding of the connection that it came over. */
  admit: { name: "/revoada/admit/1", channel: "gossip" },
  /** A member → a member that does not know it: the sealed chain that admits the sender. On the channel for strangers. */
  proof: { name: "/revoada/proof/1", channel: "join" },
  /** A node that is refused → member: was I removed? On the channel of strangers. */
  removed: { name: "/revoada/removed/1", channel: "join" },
  /** A member → leader: this key is my next one. */
  succeed: { name: "/revoada/succeed/1", channel: "gossip" },
  /** A member → leader: let me go. */
  depart: { name: "/revoada/depart/1", channel: "gossip" },
  /** A voter → leader: an operator's order about a node. */
  operator: { name: "/revoada/operator/1", channel: "gossip" },
  /** A replica → leader: renew this lease, or return its remaining time. */
  lease: { name: "/revoada/lease/1", channel: "gossip" },
  /** Member → leader: lists changes that await an operator's signature, and submits signatures. */
  approval: { name: "/revoada/approval/1", channel: "gossip" },
  /** Voter → voter: an empty request with an empty answer, to probe the path. */
  path: { name: "/revoada/path/1", channel: "gossip" },
  /** The same with a request that fills a packet. */
  fullSizePath: { name: "/revoada/full-size-path/1", channel: "bulk" },
  /** Leader → voter: which of these nodes answer you now? */
  reach: { name: "/revoada/reach/1", channel: "gossip" },
  /** Any node → voter: return your machine's wall clock, and the cluster's time. */
  time: { name: "/revoada/time/1", channel: "gossip" },
};
