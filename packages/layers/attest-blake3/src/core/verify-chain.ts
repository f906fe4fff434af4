import type {
  Attestor,
  ChainRecovery,
  ChainVerdict,
  ClusterId,
  ExportVerdict,
  Hash,
  NodeId,
  OperatorVerdict,
  Seal,
  SignatureVerifier,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { equalBytes } from "@revoada/utils";
import { openCheckpoint, type OpenedCheckpoint, readCheckpoint } from "./checkpoint.ts";
import { type ChainRecord, encodeChainFile } from "./chain-file.ts";
import { checkExport } from "./chain-export.ts";
import { type ChainReader, openChain } from "./open-chain.ts";
import { ChainVerifier } from "./chain-verifier.ts";
import { blockHash, readBlock } from "./block.ts";
import { faultOf, refuse } from "./faults.ts";
import { readCosignature } from "./cosignature.ts";
import { confirmsHead, takeLeap } from "./leap.ts";
import { placeOfRecord } from "./place-of-record.ts";
import { countSealers, readSeal } from "./seal.ts";
import type { VerifyOptions } from "./verify-options.ts";

/**
 * Verifies a chain file or signed export against the cluster id. Never throws on bad input: the verdict names the first
 * invalid record.
 *
 * With `from`, the chain must pass through that checkpoint, and only hash links are checked below it. With `trust`, a
 * majority of those keys must have signed the last seal. A file that starts with a checkpoint needs one of the two.
 * With `exporter`, the export must be signed by that node.
 */
export function verifyChainWith(
  bytes: Uint8Array,
  clusterId: ClusterId,
  verifier: SignatureVerifier,
  options: VerifyOptions = {},
): ChainVerdict {
  return replayWhole({ bytes, clusterId, now: verifier, inOrder: verifier, options });
}

/** Replays a chain without pausing. */
export function replayWhole(input: ReplayInput): ChainVerdict {
  const steps = replayChain(input);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** The records to replay and the signature checker. */
export interface ReplayInput {
  readonly bytes: Uint8Array;
  readonly clusterId: ClusterId;
  /** For checks whose result is needed immediately: checkpoint validity, and which trusted keys signed. */
  readonly now: SignatureVerifier;
  /**
   * Checks the signatures along the chain, always in the same order. A `false` ends the replay. Answers may therefore be given before they are known:
   * if all signatures are valid the verdict stands, else the one at the first invalid signature.
   */
  readonly inOrder: SignatureVerifier;
  readonly options: VerifyOptions;
}

/** Replays a chain, and pauses after each record. Never throws for any bytes. */
export function* replayChain(input: ReplayInput): Generator<undefined, ChainVerdict, undefined> {
  const progress = { height: 0 };
  try {
    return yield* replay(input, progress);
  } catch (error) {
    return { ok: false, fault: faultOf(error, progress.height) };
  }
}

/** The records read so far. */
interface Replay {
  verifier: ChainVerifier;
  /** The last seal that counted. */
  lastSeal: Seal | undefined;
  /** The last block that the file leaves out. */
  base: number;
  /** Recoveries below the checkpoint that was trusted. */
  readonly earlier: ChainRecovery[];
}

function* replay(
  { bytes, clusterId, now, inOrder, options }: ReplayInput,
  progress: { height: number },
): Generator<undefined, ChainVerdict, undefined> {
  const reader = openChain(bytes);
  const known = options.from === undefined ? undefined : openCheckpoint(options.from, now);
  // The hash of a trusted block covers everything below it, so signatures there need no check.
  const needless = (): boolean => known !== undefined && progress.height <= known.head.height;
  const first = reader.next(0);
  if (first?.kind === "checkpoint") openCheckpoint(first.bytes, now);
  const start = startOf(first, clusterId, {
    verify: (signer, message, signature) => needless() || inOrder.verify(signer, message, signature),
  });
  const base = start.head().height;
  if (base > 0 && known === undefined && options.trust === undefined)
    refuse(
      "untrusted",
      base,
      "the file begins with a checkpoint, and neither a trusted one nor trusted keys are given",
    );
  if (known !== undefined && base > known.head.height)
    refuse("wrong-checkpoint", base, `the file begins above the checkpoint at ${known.head.height}`);
  if (
    known !== undefined &&
    base === known.head.height &&
    !equalBytes((first as ChainRecord).bytes, options.from as Uint8Array)
  )
    refuse("wrong-checkpoint", base, "the file begins with another checkpoint than the one that is given");
  checkPassage(start, known);
  const lastSeal = base > 0 && known !== undefined && base === known.head.height ? known.seal : undefined;
  const run: Replay = { verifier: start, lastSeal, base, earlier: [] };
  const goOnFromKnown = (): void => {
    // From here on only the checkpoint counts: a seal that was omitted below could have kept old voters in place.
    run.earlier.push(...run.verifier.recoveries());
    run.verifier = ChainVerifier.from(options.from as Uint8Array, { clusterId, verifier: inOrder, believes });
    run.lastSeal = known?.seal;
  };
  for (;;) {
    const { height } = run.verifier.head();
    progress.height = height + 1;
    const record = reader.next(height + 1);
    if (record === undefined) break;
    // The seal that the checkpoint holds itself was judged with it.
    if (record.kind === "seal" && known?.head.height === height) continue;
    if (record.kind === "hop" || record.kind === "checkpoint") {
      const { height: to } = placeOfRecord(record);
      // The omitted blocks include the trusted one; the voters that sealed there determine who seals above.
      if (known !== undefined && height < known.head.height && to > known.head.height) goOnFromKnown();
      progress.height = to;
      leap(run, record);
    } else run.lastSeal = addRecord(run.verifier, record, height) ?? run.lastSeal;
    checkPassage(run.verifier, known);
    const passed = record.kind === "block" || record.kind === "checkpoint";
    if (passed && known?.head.height === run.verifier.head().height) goOnFromKnown();
    yield;
  }
  return concluded(run, reader, known, options, now);
}

function concluded(
  { verifier, lastSeal, base, earlier }: Replay,
  reader: ChainReader,
  known: OpenedCheckpoint | undefined,
  { trust, exporter }: VerifyOptions,
  signatures: SignatureVerifier,
): ChainVerdict {
  const { height } = verifier.head();
  const missing = verifier.blocksToCome();
  if (missing > 0) refuse("truncated", height + 1, `the last ${missing} blocks of a command are missing`);
  if (verifier.reached() > height)
    refuse("truncated", verifier.reached(), "the checkpoint that the hops lead to is missing");
  if (known !== undefined && height < known.head.height)
    refuse("wrong-checkpoint", height, `the chain ends below the checkpoint at ${known.head.height}`);
  if (trust !== undefined) checkTrust(lastSeal, verifier, trust, signatures);
  const exported = exportOf(reader, verifier, base, exporter, signatures);
  return { ...verdictOf(verifier, base, earlier), ...exported };
}

/** Skips omitted blocks by hops and a checkpoint, or compares a checkpoint with the state that the blocks led to. */
function leap(run: Replay, record: ChainRecord): void {
  const isBehind = confirmsHead(run.verifier, record);
  takeLeap(run.verifier, record);
  if (isBehind || record.kind === "hop") return;
  run.base = run.verifier.head().height;
  run.lastSeal = readSeal(readCheckpoint(record.bytes).parts.seal, run.base);
}

type Verified = Extract<ChainVerdict, { readonly ok: true }>;

/** Accepted here, because the verdict reports every recovery. */
function believes(): boolean {
  return true;
}

function startOf(first: ChainRecord | undefined, clusterId: ClusterId, verifier: SignatureVerifier): ChainVerifier {
  const options = { clusterId, verifier, believes };
  if (first?.kind === "checkpoint") return ChainVerifier.from(first.bytes, options);
  if (first?.kind !== "genesis") return refuse("bad-genesis", 0, "the file does not begin with a genesis");
  return new ChainVerifier({ ...options, genesis: first.bytes });
}

function checkPassage(verifier: ChainVerifier, known: OpenedCheckpoint | undefined): void {
  const { height, hash } = verifier.head();
  if (known === undefined) return;
  if (known.genesis.clusterId !== verifier.genesis.clusterId)
    refuse("wrong-checkpoint", height, `the checkpoint is of cluster ${known.genesis.clusterId}`);
  if (height === known.head.height && hash !== known.head.hash)
    refuse(
      "wrong-checkpoint",
      height,
      `the checkpoint is over ${shortId(known.head.hash)}, the block there is ${shortId(hash)}`,
    );
}

function checkTrust(
  seal: Seal | undefined,
  verifier: ChainVerifier,
  trust: readonly NodeId[],
  signatures: SignatureVerifier,
): void {
  const keys = new Set(trust);
  const { clusterId } = verifier.genesis;
  const height = seal?.head.height ?? 0;
  if (seal === undefined || countSealers(seal, clusterId, keys, signatures) * 2 <= keys.size)
    refuse("untrusted", height, `no majority of the ${keys.size} trusted keys sealed the highest sealed head`);
}

function verdictOf(verifier: ChainVerifier, base: number, earlier: readonly ChainRecovery[]): Verified {
  const sealed = verifier.sealed();
  const { generation } = verifier.formation();
  return {
    ok: true,
    clusterId: verifier.genesis.clusterId,
    head: verifier.head(),
    ...(sealed === undefined ? {} : { sealed }),
    generation,
    recoveries: [...earlier, ...verifier.recoveries()],
    ...(base === 0 ? {} : { base }),
    ...operatorsOf(verifier),
  };
}

/** Checks an export's header and signature. Runs after the records, whose faults are more informative. */
function exportOf(
  { exported }: ChainReader,
  verifier: ChainVerifier,
  base: number,
  wanted: NodeId | undefined,
  signatures: SignatureVerifier,
): { readonly export?: ExportVerdict } {
  const { height } = verifier.head();
  if (exported === undefined) {
    if (wanted !== undefined) refuse("untrusted", height, `no node signed the file, expected ${shortId(wanted)}`);
    return {};
  }
  const { clusterId, exporter, exportedMs, from, to } = exported.parts;
  checkExport(exported.bytes, exported.parts, signatures);
  if (clusterId !== verifier.genesis.clusterId)
    refuse("bad-export", height, `it claims to be of cluster ${shortId(clusterId)}`);
  if (from !== base + 1 || to !== height)
    refuse("bad-export", height, `it claims to have blocks ${from} to ${to}, and has ${base + 1} to ${height}`);
  if (wanted !== undefined && exporter !== wanted)
    refuse("untrusted", height, `${shortId(exporter)} exported it, expected ${shortId(wanted)}`);
  return { export: { exporter, exportedMs, from, to, isMember: verifier.formation().nodes.has(exporter) } };
}

/** The highest head that operators have signed and voters have sealed. */
function operatorsOf(verifier: ChainVerifier): { readonly operators?: OperatorVerdict } {
  const { operators } = verifier.formation();
  if (operators === undefined) return {};
  const signed = verifier.operatorSigned();
  const sealed = verifier.sealed() ?? { height: 0, hash: verifier.genesis.clusterId as string as Hash };
  const vouched = sealed.height < signed.height ? sealed : signed;
  return { operators: { inForce: [...operators.keys()].toSorted(), signed: vouched } };
}

function addRecord(verifier: ChainVerifier, record: ChainRecord, height: number): Seal | undefined {
  if (record.kind !== "block" && record.kind !== "seal" && record.kind !== "cosignature")
    refuse("malformed", height, `a ${record.kind} in the middle of a chain`);
  if (record.kind === "block") {
    verifier.addBlock(record.bytes);
    return undefined;
  }
  if (record.kind === "cosignature") {
    verifier.addCosignature(record.bytes);
    return undefined;
  }
  const seal = verifier.addSeal(record.bytes);
  // Each chain has exactly one file, so a seal must come right after its block.
  if (seal.head.height !== height) refuse("bad-seal", seal.head.height, `it comes after block ${height}`);
  return seal;
}

/**
 * Encodes genesis, blocks, seals and cosignatures as a file, each seal right after its block and each cosignature after its seal. With a base, its
 * hops and checkpoint come first. Throws `CHAIN_INVALID` if the heights have gaps or a seal covers none of the blocks; signatures are not checked.
 */
export function exportChainFile(parts: Parameters<Attestor["exportChain"]>[0]): Uint8Array {
  const { base } = parts;
  const below = base === undefined ? 0 : readCheckpoint(base.checkpoint).head.height;
  const sealOf = new Map<number, Uint8Array>();
  for (const bytes of parts.seals) {
    const { height, hash } = readSeal(bytes).head;
    const block = parts.blocks[height - below - 1];
    if (block === undefined)
      refuse("bad-seal", height, `the blocks are those from ${below + 1} to ${below + parts.blocks.length}`);
    if (blockHash(block, height) !== hash) refuse("bad-seal", height, "it is over another block");
    if (sealOf.has(height)) refuse("bad-seal", height, "two seals over one block");
    sealOf.set(height, bytes);
  }
  const cosignatures = cosignaturesByHeight(parts.cosignatures ?? [], sealOf);
  const records: ChainRecord[] = [{ kind: "genesis", bytes: parts.genesis }];
  for (const bytes of base?.hops ?? []) records.push({ kind: "hop", bytes });
  if (base !== undefined) records.push({ kind: "checkpoint", bytes: base.checkpoint });
  for (const [index, bytes] of parts.blocks.entries()) {
    const height = below + index + 1;
    const block = readBlock(bytes, height);
    if (block.height !== height) refuse("broken-link", height, `the block has height ${block.height}`);
    records.push({ kind: "block", bytes });
    const seal = sealOf.get(height);
    if (seal !== undefined) records.push({ kind: "seal", bytes: seal });
    const cosignature = cosignatures.get(height);
    if (cosignature !== undefined) records.push({ kind: "cosignature", bytes: cosignature });
  }
  return encodeChainFile(records);
}

function cosignaturesByHeight(
  all: readonly Uint8Array[],
  sealOf: ReadonlyMap<number, Uint8Array>,
): ReadonlyMap<number, Uint8Array> {
  const byHeight = new Map<number, Uint8Array>();
  for (const bytes of all) {
    const { height } = readCosignature(bytes).head;
    if (!sealOf.has(height)) refuse("bad-cosignature", height, "no seal covers it");
    if (byHeight.has(height)) refuse("bad-cosignature", height, "two cosignatures under one head");
    byHeight.set(height, bytes);
  }
  return byHeight;
}
