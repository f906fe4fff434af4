/** For Revoada's own packages. Any release may change it. */
export type { CanonicalValue } from "./core/canonical-value.ts";
export { decodeCanonical, encodeCanonical } from "./core/canonical.ts";
export { readChainFile } from "./core/chain-file.ts";
export { checkpointVerdict, type CheckpointVerdict, claimedCluster, evidenceKind } from "./core/evidence.ts";
export { exportForm } from "./core/open-chain.ts";
export { timeBoundMs } from "./core/proof.ts";
export { type ChainSpan, spanOf } from "./core/sequence.ts";
export { seedLength } from "./identity.ts";
export { loadIdentity } from "./key-file.ts";
