import type { NodeId } from "@revoada/fabric";

/** Roots of trust in addition to the cluster id. */
export interface VerifyOptions {
  /** Keys that are known to vote at the end: a majority of them must have sealed it. */
  readonly trust?: readonly NodeId[];
  /** A trusted checkpoint: the chain must contain its block. */
  readonly from?: Uint8Array;
  /** The node that must have signed the file as its export. */
  readonly exporter?: NodeId;
}
