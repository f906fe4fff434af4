import {
  type ChainFault,
  type ChainHead,
  type ClusterId,
  type NodeId,
  replicasOf,
  type SignatureVerifier,
} from "@revoada/fabric";
import { decodeViews } from "./canonical.ts";
import { beginsAsExport } from "./chain-export.ts";
import { beginsAsJson } from "./export-json.ts";
import { openChain } from "./open-chain.ts";
import { ChainVerifier } from "./chain-verifier.ts";
import { genesisOfCheckpoint, openCheckpoint } from "./checkpoint.ts";
import { faultOf, refuse } from "./faults.ts";
import { domainOf } from "./fields.ts";
import { hashOf } from "./hash.ts";
import { takeLeap } from "./leap.ts";
import { maxCheckpointBytes } from "./limits.ts";
import { readProof } from "./proof.ts";
import { countSealers } from "./seal.ts";
import type { VerifyOptions } from "./verify-options.ts";

/** The types of self-contained, verifiable files. */
export type EvidenceKind = "chain" | "proof" | "checkpoint";

/** Detects a file's kind from its first bytes. Defaults to a chain. */
export function evidenceKind(bytes: Uint8Array): EvidenceKind {
  // An export may be larger than anything else that is CBOR here.
  if (beginsAsExport(bytes) || beginsAsJson(bytes)) return "chain";
  let domain: unknown;
  try {
    const value = decodeViews(bytes, { maxBytes: maxCheckpointBytes });
    domain = Array.isArray(value) ? (value as readonly unknown[])[0] : undefined;
  } catch {
    return "chain";
  }
  if (domain === domainOf("proof")) return "proof";
  return domain === domainOf("checkpoint") ? "checkpoint" : "chain";
}

/** The checkpoint at the highest sealed head of a chain file. Verifies the chain. Throws `CHAIN_INVALID`, with `unproven` where nothing is sealed. */
export function checkpointOf(file: Uint8Array, clusterId: ClusterId, signatures: SignatureVerifier): Uint8Array {
  const reader = openChain(file);
  const options = { clusterId, verifier: signatures, believes: (): boolean => true };
  const first = reader.next(0);
  if (first?.kind !== "genesis")
    return refuse("bad-genesis", 0, "a checkpoint is made from a chain that begins with genesis");
  const verifier = new ChainVerifier({ ...options, genesis: first.bytes });
  for (let record = reader.next(1); record !== undefined; record = reader.next(verifier.head().height + 1)) {
    if (record.kind === "block") verifier.addBlock(record.bytes);
    else if (record.kind === "seal") verifier.addSeal(record.bytes);
    else if (record.kind === "cosignature") verifier.addCosignature(record.bytes);
    else if (record.kind === "genesis")
      refuse("malformed", verifier.head().height + 1, "a genesis in the middle of a chain");
    else takeLeap(verifier, record);
  }
  const checkpoint = verifier.checkpoint();
  if (checkpoint === undefined)
    return refuse("unproven", verifier.head().height, "there is no sealed head to continue from");
  openCheckpoint(checkpoint, signatures);
  return checkpoint;
}

/** The verdict about a single checkpoint. */
export type CheckpointVerdict =
  | {
      readonly ok: true;
      readonly clusterId: ClusterId;
      readonly head: ChainHead;
      readonly generation: number;
      /** Committed time at that head, milliseconds since the epoch. */
      readonly timeMs: number;
      readonly nodes: number;
      readonly voters: readonly NodeId[];
    }
  | { readonly ok: false; readonly fault: ChainFault };

/**
 * Verifies that a checkpoint is consistent and belongs to the cluster and, given trusted keys, that a majority of them
 * sealed it. Without trusted keys it could be forged with invented voters, so it is only as trustworthy as its source.
 * Never throws on bad input.
 */
export function checkpointVerdict(
  bytes: Uint8Array,
  clusterId: ClusterId,
  verifier: SignatureVerifier,
  { trust }: Pick<VerifyOptions, "trust"> = {},
): CheckpointVerdict {
  try {
    const { genesis, head, parts, seal } = openCheckpoint(bytes, verifier);
    const { height, hash } = head;
    if (genesis.clusterId !== clusterId)
      refuse("wrong-cluster", 0, `the checkpoint is of cluster ${genesis.clusterId}, expected ${clusterId}`);
    const keys = new Set(trust ?? []);
    if (trust !== undefined && countSealers(seal, clusterId, keys, verifier) * 2 <= keys.size)
      refuse("untrusted", height, `no majority of the ${keys.size} trusted keys sealed it`);
    const { formation, timeMs } = parts.state;
    const { generation, nodes } = formation;
    const voters = replicasOf(formation, "voter");
    return { ok: true, clusterId, head: { height, hash }, generation, timeMs, nodes: nodes.size, voters };
  } catch (error) {
    return { ok: false, fault: faultOf(error, 0) };
  }
}

/**
 * The cluster id that a chain, a proof or a checkpoint claims: the hash of its genesis. Throws `CHAIN_INVALID`. Use it only where trusted keys or a
 * trusted checkpoint confirm the rest.
 */
export function claimedCluster(bytes: Uint8Array): ClusterId {
  return hashOf(genesisIn(bytes)) as string as ClusterId;
}

function genesisIn(bytes: Uint8Array): Uint8Array {
  const kind = evidenceKind(bytes);
  if (kind === "proof") return readProof(bytes).genesis;
  if (kind === "checkpoint") return genesisOfCheckpoint(bytes);
  const first = openChain(bytes).next(0);
  if (first?.kind === "checkpoint") return genesisOfCheckpoint(first.bytes);
  if (first?.kind === "genesis") return first.bytes;
  return refuse("bad-genesis", 0, "the file does not begin with a genesis");
}
