import type { ClusterId, Identity } from "@revoada/fabric";
import { readBlock } from "./block.ts";
import type { ChainRecord } from "./chain-file.ts";
import { ChainVerifier } from "./chain-verifier.ts";
import { signExport } from "./chain-export.ts";
import { openCheckpoint } from "./checkpoint.ts";
import { refuse } from "./faults.ts";
import { confirmsHead, takeLeap } from "./leap.ts";
import { openChain, readChain } from "./open-chain.ts";
import { placeOfRecord } from "./place-of-record.ts";
import { anySignature } from "./signed.ts";

/** The range and time of an export. */
export interface ExportOptions {
  /** The exporter's clock, milliseconds since the epoch. */
  readonly exportedMs: number;
  /**
   * The export contains this height. It begins with the checkpoint of the highest suitable sealed head below it, or at genesis, which is the default.
   */
  readonly from?: number;
  /** The export ends with the command at this height and its seal; the head by default. */
  readonly to?: number;
}

/**
 * Signs a chain, or a part of it, as an export by `identity`. Accepts every form of chain and does not check its signatures. Throws `CHAIN_INVALID`,
 * with `unproven` for heights that the chain does not contain.
 */
export function exportChainOf(
  chain: Uint8Array,
  clusterId: ClusterId,
  { exportedMs, from, to }: ExportOptions,
  identity: Identity,
): Uint8Array {
  // A whole chain is exported unchanged: a replay would block the node.
  const part = from === undefined && to === undefined ? wholeOf(chain) : partOf(chain, clusterId, from, to);
  return signExport({ clusterId, exportedMs, ...part }, identity);
}

interface Part {
  readonly from: number;
  readonly to: number;
  readonly records: readonly ChainRecord[];
}

function wholeOf(chain: Uint8Array): Part {
  const records = readChain(chain);
  const first = records.find(({ kind }) => kind === "block");
  const last = records.findLast(({ kind }) => kind === "block");
  if (first !== undefined && last !== undefined)
    return { from: readBlock(first.bytes, 0).height, to: readBlock(last.bytes, 0).height, records };
  const checkpoint = records.findLast(({ kind }) => kind === "checkpoint");
  const base = checkpoint === undefined ? 0 : placeOfRecord(checkpoint).height;
  return { from: base + 1, to: base, records };
}

function partOf(chain: Uint8Array, clusterId: ClusterId, from?: number, to = Number.POSITIVE_INFINITY): Part {
  const reader = openChain(chain);
  const first = reader.next(0);
  if (first === undefined) return refuse("bad-genesis", 0, "the chain is empty");
  const options = { clusterId, verifier: anySignature, believes: (): boolean => true };
  const verifier =
    first.kind === "checkpoint"
      ? ChainVerifier.from(first.bytes, options)
      : new ChainVerifier({ ...options, genesis: first.bytes });
  if (from !== undefined && to < from) refuse("unproven", to, `the part would end before it begins, at ${from}`);
  let part: Growing = { base: verifier.head().height, records: [first] };
  for (;;) {
    const { height } = verifier.head();
    const record = reader.next(height + 1);
    if (record === undefined) break;
    if (record.kind === "block") {
      if (height >= to && verifier.blocksToCome() === 0) break;
      if (height + 1 === from) part = partFrom(verifier, part);
    }
    part = partWith(verifier, part, record);
  }
  const { height } = verifier.head();
  if (part.base > 0 && (from ?? to) <= part.base)
    refuse("archived", from ?? to, `the chain at hand begins with block ${part.base + 1}`);
  const wanted = to === Number.POSITIVE_INFINITY ? (from ?? 0) : to;
  if (wanted > Math.max(height, 1)) refuse("unproven", wanted, `the chain ends at ${height}`);
  return { from: part.base + 1, to: height, records: part.records };
}

/** The last omitted block, and the records that replace the omitted ones. */
interface Growing {
  readonly base: number;
  readonly records: ChainRecord[];
}

/** Takes the next record of a chain that was judged before, and judges its form and links again. */
function partWith(verifier: ChainVerifier, part: Growing, record: ChainRecord): Growing {
  part.records.push(record);
  if (record.kind === "block") verifier.addBlock(record.bytes);
  else if (record.kind === "seal") verifier.addSeal(record.bytes);
  else if (record.kind === "cosignature") verifier.addCosignature(record.bytes);
  else if (record.kind === "genesis") refuse("malformed", verifier.head().height, "a genesis in the middle of a chain");
  else {
    // A checkpoint at the head would leave no blocks to export.
    const isBehind = confirmsHead(verifier, record);
    takeLeap(verifier, record);
    if (record.kind === "checkpoint" && !isBehind) return { base: verifier.head().height, records: part.records };
  }
  return part;
}

/** The records after the last sealed head that can start a chain; all records where there is none. */
function partFrom(verifier: ChainVerifier, part: Growing): Growing {
  const bytes = verifier.checkpoint();
  if (bytes === undefined) return part;
  const { height } = openCheckpoint(bytes, anySignature).head;
  if (height <= part.base) return part;
  let before = part.base;
  const rest = part.records.findIndex(({ kind }) => {
    if (kind === "block") before += 1;
    return before > height;
  });
  const records: ChainRecord[] = [{ kind: "checkpoint", bytes }, ...(rest < 0 ? [] : part.records.slice(rest))];
  return { base: height, records };
}
