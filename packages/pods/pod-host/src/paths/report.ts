/** One direction of one path, as `revoada network check` shows it. */
export interface PathLine {
  /** `voters`: between two daemons that vote. `pods`: between the pod networks of two nodes, or through one node's own rules. */
  readonly kind: "voters" | "pods" | "address";
  /** Absent for an address that no node asks. */
  readonly from?: string | undefined;
  /** A node, or a floating address. */
  readonly to: string;
  /** The node that has the floating address. */
  readonly holder?: string | undefined;
  readonly result: "works" | "fails" | "unknown";
  /** For a path that fails by losing many packets: the share of the probes that do not come back. */
  readonly lossPercent?: number | undefined;
  /** The likely cause of a failure, or why the result is not known. */
  readonly cause?: string | undefined;
  readonly remedy?: string | undefined;
}

/** The probes of the whole cluster, as one node has heard of them. */
export interface NetworkReport {
  readonly paths: readonly PathLine[];
  /** In a large cluster: how many paths between pod networks are asked only in rotation, and so have no line. */
  readonly unlisted: number;
}
