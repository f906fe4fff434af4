import { equalBytes } from "@revoada/utils";
import type { ChainRecord } from "./chain-file.ts";
import type { ChainVerifier } from "./chain-verifier.ts";
import { refuse } from "./faults.ts";
import { placeOfRecord } from "./place-of-record.ts";

/** True for a checkpoint of the present head: it replaces no blocks. */
export function confirmsHead(verifier: ChainVerifier, record: ChainRecord): boolean {
  const { height } = verifier.head();
  return record.kind === "checkpoint" && verifier.reached() === height && placeOfRecord(record).height === height;
}

/**
 * Takes a hop or a checkpoint from a chain file. A checkpoint of the head must match the state there byte by byte; a later one replaces omitted
 * blocks and must be sealed. Throws `CHAIN_INVALID`.
 */
export function takeLeap(verifier: ChainVerifier, record: ChainRecord): void {
  if (record.kind === "hop") verifier.addHop(record.bytes);
  else if (!confirmsHead(verifier, record)) verifier.addCheckpoint(record.bytes);
  else {
    const own = verifier.checkpoint();
    if (own === undefined || !equalBytes(own, record.bytes))
      refuse("wrong-checkpoint", verifier.head().height, "the blocks lead to another checkpoint");
  }
}
