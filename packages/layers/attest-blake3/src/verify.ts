/**
 * Verifies chains, proofs and checkpoints without Node modules, for example in a browser.
 *
 * The same core as the main entry, with a portable ed25519 instead of `node:crypto`: about a millisecond per signature, with the same results.
 *
 * @example
 * ```ts
 * import { evidenceKind, portableVerifier, verifyProofWith } from "@revoada/attest-blake3/verify";
 *
 * const bytes = new Uint8Array(await file.arrayBuffer());
 * if (evidenceKind(bytes) === "proof") show(verifyProofWith(bytes, clusterId, portableVerifier()));
 * ```
 *
 * @packageDocumentation
 */
export { evidenceKind } from "./core/evidence.ts";
export { exportFromJson, exportToJson } from "./core/export-json.ts";
export type { ProofVerdict } from "./core/proof.ts";
export { type SequenceVerdict, verifySequenceWith } from "./core/sequence.ts";
export { verifyChainWith } from "./core/verify-chain.ts";
export { type IncidentVerdict, verifyIncident } from "./core/verify-incident.ts";
export type { VerifyOptions } from "./core/verify-options.ts";
export { verifyProofWith } from "./core/verify-proof.ts";
export { portableVerifier } from "./portable-verifier.ts";
