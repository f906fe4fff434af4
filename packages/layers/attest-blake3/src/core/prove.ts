import {
  type ClusterId,
  type FormationCommand,
  type Hash,
  isFabricError,
  type NodeId,
  replicasOf,
} from "@revoada/fabric";
import { genesisFormation } from "@revoada/fabric/formation";
import { equalBytes } from "@revoada/utils";
import { ChainInvalidError } from "../errors.ts";
import { splitBlock } from "./block.ts";
import type { ChainRecord } from "./chain-file.ts";
import { type ChainReader, openChain } from "./open-chain.ts";
import { type CommittedState, stateCommitter } from "./chain-state.ts";
import { ChainVerifier, committedBy } from "./chain-verifier.ts";
import { openCheckpoint, type OpenedCheckpoint, readCheckpoint } from "./checkpoint.ts";
import { copyBytes } from "./canonical.ts";
import { shiftsNode } from "./command.ts";
import { faultOf, refuse } from "./faults.ts";
import { idBytes } from "./hash.ts";
import { inclusionPath } from "./history.ts";
import { openHop } from "./hop.ts";
import { wayTo } from "./id-tree.ts";
import { confirmsHead, takeLeap } from "./leap.ts";
import { encodeProof, type ProofHop, type ProofParts, type ProvenHeader } from "./proof.ts";
import { readSeal } from "./seal.ts";
import { anySignature } from "./signed.ts";

export interface ProofRequest {
  readonly node: NodeId;
  /** The moment, milliseconds since the epoch by committed time. */
  readonly atMs: number;
  /** A checkpoint that the later verifier trusts. The proof then needs only the seals above it, not one for each change of voters since genesis. */
  readonly from?: Uint8Array;
}

interface BlockSeen {
  readonly height: number;
  readonly header: Uint8Array;
}

interface CommandEnd extends BlockSeen {
  readonly timeMs: number;
  readonly state: CommittedState;
}

/** A sealed block that a proof may lead through. */
interface Place extends ProofHop {
  readonly height: number;
  readonly signers: readonly NodeId[];
  /** The voters that seal later blocks. */
  readonly voters: ReadonlySet<NodeId>;
}

/** The data collected in one pass over a chain. */
interface Survey {
  /** The hashes of genesis and all blocks, by height; where the file omits blocks, of those from `base` on, and the peaks over the others. */
  leaves: Hash[];
  base: number;
  peaks: readonly Hash[];
  /** The last command that is not later than the moment, and the first one that is. */
  last: CommandEnd | undefined;
  next: { readonly first: BlockSeen; end: CommandEnd | undefined } | undefined;
  shift: (BlockSeen & { readonly command: Uint8Array; readonly timeMs: number }) | undefined;
  /** The voters that the proof starts with. */
  readonly trusted: ReadonlySet<NodeId>;
  /** All sealed blocks above the start, in order; each is sealed by the voters of the one before it. */
  readonly places: Place[];
}

/** Largest command that a proof carries for the sake of the reason in it. */
const maxShownCommand = 16 * 1024;

/**
 * Proves a node's state at a given time, from a chain file that begins with genesis. Throws `CHAIN_INVALID`: with
 * `unproven` if the time precedes the founding, nothing is sealed, or a recovery prevents it; with `archived` if the
 * file omits the blocks of that time. Signatures are checked only when the proof is verified.
 */
export function proveNode(file: Uint8Array, clusterId: ClusterId, request: ProofRequest): Uint8Array {
  const progress = { height: 0 };
  try {
    return prove(file, clusterId, request, progress);
  } catch (error) {
    if (isFabricError(error)) throw error;
    throw new ChainInvalidError(faultOf(error, progress.height), { cause: error });
  }
}

interface Progress {
  height: number;
}

function prove(file: Uint8Array, clusterId: ClusterId, request: ProofRequest, progress: Progress): Uint8Array {
  const { node, atMs } = request;
  const reader = openChain(file);
  const first = reader.next(0);
  if (first?.kind !== "genesis")
    return refuse("bad-genesis", 0, "a proof is made from a chain that begins with genesis");
  const verifier = new ChainVerifier({
    genesis: copyBytes(first.bytes),
    clusterId,
    verifier: anySignature,
    believes: () => true,
  });
  const { createdMs, founder } = verifier.genesis;
  if (atMs < createdMs) refuse("unproven", 0, `the cluster was founded at ${createdMs}, after ${atMs}`);
  const seen = survey(reader, verifier, request, progress);
  const hops = wayOver(seen);
  const anchor = hops[hops.length - 1];
  if (anchor === undefined) return refuse("unproven", 0, "nothing is sealed above the start of the proof");
  const { last, next } = within(seen, anchor.height);
  const state =
    last?.state ??
    stateCommitter().commit({
      formation: genesisFormation({ ...verifier.genesis, id: founder }),
      timeMs: createdMs,
      recoveries: [],
    });
  const proven = (block: BlockSeen): ProvenHeader => ({
    header: block.header,
    path: block.height === anchor.height ? [] : inclusionPath(seen, anchor.height, block.height),
  });
  const way = wayTo(state.nodes, idBytes(node, 32));
  const isThere = way !== undefined && equalBytes(way.id, idBytes(node, 32));
  const shift = shiftFor(seen, last, anchor.height);
  const parts: ProofParts = {
    genesis: verifier.genesis.bytes,
    node,
    atMs,
    hops,
    last: last === undefined ? undefined : { ...proven(last), state: last.state.record },
    next:
      next === undefined
        ? undefined
        : { first: proven(next.first), end: { ...proven(next.end), state: next.end.state.record } },
    way,
    tombstone: isThere ? undefined : wayTo(state.tombstones, idBytes(node, 32)),
    shift: shift === undefined ? undefined : { ...proven(shift), command: shift.command },
  };
  return encodeProof(parts);
}

/** Blocks up to the sealed head; later ones rest on their proposer alone. */
function within(
  { last, next }: Survey,
  sealedHeight: number,
): {
  readonly last: CommandEnd | undefined;
  readonly next: { readonly first: BlockSeen; readonly end: CommandEnd } | undefined;
} {
  if (last !== undefined && last.height > sealedHeight)
    refuse("unproven", last.height, `it is not sealed: the chain is sealed up to ${sealedHeight}`);
  const end = next?.end;
  if (next === undefined || end === undefined || end.height > sealedHeight) return { last, next: undefined };
  return { last, next: { first: next.first, end } };
}

function shiftFor({ shift }: Survey, last: CommandEnd | undefined, sealedHeight: number): Survey["shift"] {
  if (shift === undefined || shift.height > (last?.height ?? 0) || shift.height > sealedHeight) return undefined;
  return shift.command.length > maxShownCommand ? undefined : shift;
}

function survey(reader: ChainReader, verifier: ChainVerifier, request: ProofRequest, progress: Progress): Survey {
  const opened = request.from === undefined ? undefined : openCheckpoint(request.from, anySignature);
  const base = opened?.head.height ?? 0;
  const seen: Survey = {
    leaves: [verifier.head().hash],
    base: 0,
    peaks: [],
    last: undefined,
    next: undefined,
    shift: undefined,
    trusted: new Set(
      opened === undefined ? [verifier.genesis.founder] : replicasOf(opened.parts.state.formation, "voter"),
    ),
    places: [],
  };
  let carried: { readonly command: Uint8Array; readonly first: BlockSeen } | undefined;
  for (;;) {
    progress.height = verifier.head().height + 1;
    const record = reader.next(progress.height);
    if (record === undefined) break;
    if (record.kind === "block") {
      const parts = splitBlock(record.bytes);
      const block = verifier.addBlock(record.bytes);
      const { height, hash } = block;
      const here = { height, header: copyBytes(parts.header) };
      if (parts.command !== undefined) carried = { command: parts.command, first: here };
      seen.leaves.push(hash);
      if (carried !== undefined) noteBlock(seen, request, { ...block, ...here, carried }, verifier);
      if (height === base && opened !== undefined && hash !== opened.head.hash)
        refuse("wrong-checkpoint", height, "the checkpoint is of another chain");
      if (block.command.transitions[0]?.verb === "recover" && height > base)
        refuse("unproven", height, "there is a recovery: use a checkpoint above it");
    } else if (record.kind === "seal") {
      verifier.addSeal(record.bytes);
      if (verifier.head().height > base) noteSeal(seen, record.bytes, verifier);
    } else if (record.kind === "cosignature") verifier.addCosignature(record.bytes);
    else if (record.kind === "genesis") refuse("malformed", progress.height, "a genesis in the middle of a chain");
    else noteLeap(seen, request, record, verifier, opened);
  }
  return seen;
}

/** Skips blocks that the file omits. Only states after the gap can be proven. */
function noteLeap(
  seen: Survey,
  { atMs }: ProofRequest,
  record: ChainRecord,
  verifier: ChainVerifier,
  from: OpenedCheckpoint | undefined,
): void {
  const isBehind = confirmsHead(verifier, record);
  takeLeap(verifier, record);
  if (isBehind) return;
  const known = from?.head.height ?? 0;
  if (record.kind === "hop") {
    const { head, parts, state } = openHop(record.bytes);
    if (head.height <= known) return;
    const { header, seal } = parts;
    if (seal === undefined) return refuse("unproven", head.height, "there is a recovery: use a checkpoint above it");
    notePlace(seen, { height: head.height, header, state: parts.state, seal }, new Set(state.voters));
    return;
  }
  const { head, parts } = readCheckpoint(record.bytes);
  const { height, hash } = head;
  const timeMs = verifier.committedTime();
  if (timeMs > atMs)
    refuse(
      "archived",
      height,
      `blocks 1 to ${height} are archived, and ${atMs} lies among them: prove from the archives`,
    );
  if (from !== undefined && height === known && hash !== from.head.hash)
    refuse("wrong-checkpoint", height, "the checkpoint is of another chain");
  const state = committedBy(verifier) as CommittedState;
  seen.leaves = [hash];
  seen.base = height;
  seen.peaks = parts.history;
  seen.last = { height, header: parts.header, timeMs, state };
  if (height > known && seen.places[seen.places.length - 1]?.height !== height)
    notePlace(seen, { height, header: parts.header, state: state.record, seal: parts.seal }, verifier.sealVoters());
}

interface NotedBlock extends BlockSeen {
  readonly command: FormationCommand;
  readonly transition: FormationCommand["transitions"][number];
  readonly carried: { readonly command: Uint8Array; readonly first: BlockSeen };
}

function noteBlock(seen: Survey, { node, atMs }: ProofRequest, block: NotedBlock, verifier: ChainVerifier): void {
  const { height, header, carried } = block;
  const ends = verifier.blocksToCome() === 0;
  const timeMs = verifier.committedTime();
  if (timeMs > atMs) {
    seen.next ??= { first: carried.first, end: undefined };
    const isNext = seen.next.first === carried.first;
    if (isNext && ends) seen.next.end = { height, header, timeMs, state: committedBy(verifier) as CommittedState };
    return;
  }
  if (shiftsNode(block.transition, node)) seen.shift = { height, header, command: copyBytes(carried.command), timeMs };
  if (ends) seen.last = { height, header, timeMs, state: committedBy(verifier) as CommittedState };
}

function noteSeal(seen: Survey, bytes: Uint8Array, verifier: ChainVerifier): void {
  if (verifier.blocksToCome() > 0) return;
  const { height } = readSeal(bytes).head;
  notePlace(seen, { height, ...headOf(verifier), seal: bytes }, verifier.sealVoters());
}

function notePlace(seen: Survey, place: Omit<Place, "signers" | "voters">, voters: ReadonlySet<NodeId>): void {
  const signers = readSeal(place.seal).signatures.map(({ signer }) => signer);
  seen.places.push({ ...place, signers, voters });
}

/**
 * The shortest way from the first voters to the last sealed block. Each step goes to the farthest block that a majority of the current voters has
 * signed. That majority could have sealed any other chain anyway, so intermediate blocks would add no trust.
 */
function wayOver({ trusted, places }: Survey): readonly Place[] {
  const way: Place[] = [];
  let keys = trusted;
  for (let from = 0; from < places.length;) {
    let to = places.length - 1;
    while (to > from && !isSignedBy(places[to] as Place, keys)) to -= 1;
    const place = places[to] as Place;
    way.push(place);
    keys = place.voters;
    from = to + 1;
  }
  return way;
}

function isSignedBy({ signers }: Place, keys: ReadonlySet<NodeId>): boolean {
  let count = 0;
  for (const signer of signers) if (keys.has(signer)) count += 1;
  return count * 2 > keys.size;
}

function headOf(verifier: ChainVerifier): { readonly header: Uint8Array; readonly state: Uint8Array } {
  return { header: verifier.headHeader() as Uint8Array, state: (committedBy(verifier) as CommittedState).record };
}
