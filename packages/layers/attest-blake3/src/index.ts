/**
 * Ed25519 identities and a signed BLAKE3 chain of all changes of roles, sealed by voters and verified offline.
 *
 * The formats in `core/` are pure; keys and signatures use `node:crypto`. See {@link blake3Attestor} for the interface to the cluster, {@link
 * ChainVerifier} for following a chain and {@link loadOrCreateIdentity} for a node's key.
 *
 * @packageDocumentation
 */
export { blake3Attestor } from "./attestor.ts";
export { type ChainRecord, encodeChainFile } from "./core/chain-file.ts";
export { ChainVerifier, type ChainVerifierOptions, type VerifiedBlock } from "./core/chain-verifier.ts";
export { exportChainOf, type ExportOptions } from "./core/cut-chain.ts";
export { checkpointOf } from "./core/evidence.ts";
export { type ExcerptBlock, readExcerpt } from "./core/excerpt.ts";
export { exportFromJson, exportToJson } from "./core/export-json.ts";
export { type ProofRequest, proveNode } from "./core/prove.ts";
export { joinChain, type SequenceVerdict, verifySequenceWith } from "./core/sequence.ts";
export { verifyChainWith } from "./core/verify-chain.ts";
export { verifyIncident } from "./core/verify-incident.ts";
export type { VerifyOptions } from "./core/verify-options.ts";
export { verifyProofWith } from "./core/verify-proof.ts";
export { ed25519Verifier } from "./ed25519-verifier.ts";
export { identityFromSeed } from "./identity.ts";
export { loadOrCreateIdentity, type StoredIdentity } from "./key-file.ts";
export { type ParallelOptions, verifyChainInParallel } from "./verify-chain-in-parallel.ts";
