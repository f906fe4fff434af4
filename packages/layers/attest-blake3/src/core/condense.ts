import type { ChainBase, ChainHop, ChainStretch, ClusterId } from "@revoada/fabric";
import { type ChainRecord, encodeChainFile } from "./chain-file.ts";
import type { CommittedState } from "./chain-state.ts";
import { ChainVerifier, committedBy } from "./chain-verifier.ts";
import { genesisOfCheckpoint, readCheckpoint } from "./checkpoint.ts";
import { faultOf, refuse } from "./faults.ts";
import { hashOf } from "./hash.ts";
import { encodeHop, openHop } from "./hop.ts";
import { ChainInvalidError } from "../errors.ts";
import { anySignature } from "./signed.ts";

/**
 * Reduces part of a verified chain to hops and a checkpoint; signatures are not checked again. Throws `CHAIN_INVALID`, with `unproven` where no
 * verifier could continue from its end: it has to be a sealed end of a command and no recovery.
 */
export function condenseChain({ genesis, from, records }: ChainStretch): ChainBase {
  const clusterId = hashOf(genesis) as string as ClusterId;
  const options = { clusterId, verifier: anySignature, believes: (): boolean => true };
  const verifier = from === undefined ? new ChainVerifier({ ...options, genesis }) : ChainVerifier.from(from, options);
  const hops: ChainHop[] = [];
  const progress = { height: verifier.head().height };
  try {
    for (const record of records) {
      progress.height = verifier.head().height + 1;
      const hop = hopAfter(verifier, record);
      if (hop !== undefined) hops.push(hop);
    }
  } catch (error) {
    if (error instanceof ChainInvalidError) throw error;
    throw new ChainInvalidError(faultOf(error, progress.height), { cause: error });
  }
  const head = verifier.head();
  const checkpoint = verifier.checkpoint();
  if (checkpoint === undefined || readCheckpoint(checkpoint).head.height !== head.height)
    return refuse(
      "unproven",
      head.height,
      "no verifier could continue from there: no seal covers the end of a command",
    );
  return { head, checkpoint, hops };
}

/** Takes one record; returns a hop if others seal from there on. */
function hopAfter(verifier: ChainVerifier, { kind, bytes }: ChainRecord): ChainHop | undefined {
  const before = verifier.sealVoters();
  if (kind === "seal") verifier.addSeal(bytes);
  else if (kind === "cosignature") verifier.addCosignature(bytes);
  else if (kind === "block") verifier.addBlock(bytes);
  else refuse("malformed", verifier.head().height, `a ${kind} in a stretch of blocks`);
  if (verifier.sealVoters() === before) return undefined;
  const { height } = verifier.head();
  const header = verifier.headHeader();
  const committed: CommittedState | undefined = committedBy(verifier);
  if (header === undefined || committed === undefined || verifier.blocksToCome() > 0)
    return refuse("unproven", height, "the voters change there, and the block commits to no state");
  const hop = encodeHop({ header, state: committed.record, seal: kind === "seal" ? bytes : undefined });
  // The seal may be over a block below the head: then it proves nothing of this one.
  openHop(hop, height);
  return { height, bytes: hop };
}

/** Encodes a segment: its start, its records, and the checkpoint at its end. */
export function encodeArchive(stretch: ChainStretch & { readonly to: Uint8Array }): Uint8Array {
  const { genesis, from, records, to } = stretch;
  const first: ChainRecord =
    from === undefined ? { kind: "genesis", bytes: genesis } : { kind: "checkpoint", bytes: from };
  if (from !== undefined && hashOf(genesisOfCheckpoint(from)) !== hashOf(genesis))
    refuse("wrong-cluster", 0, "the checkpoint is of another cluster");
  return encodeChainFile([first, ...records, { kind: "checkpoint", bytes: to }]);
}
