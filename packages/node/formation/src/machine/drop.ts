import {
  type BlockAttestor,
  type ChainAttestor,
  type ChainHead,
  type ClusterId,
  type Hash,
  InvalidValueError,
  type NodeId,
  parseClusterId,
  parseHash,
  parseNodeId,
  type Signer,
  type StoreReader,
} from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import { decodeCanonical, encodeCanonical } from "../codec.ts";
import type { FormationState } from "./formation-state.ts";
import { dropBlocks, keptBase, keptRecords, sealedHeights } from "./kept-chain.ts";
import { MachineRefusal, type StateChange } from "./result.ts";
import { hashAt } from "./seals.ts";

/** A voter's statement that the first part of the chain is archived and may be dropped on every replica. */
export interface DropStatement {
  readonly clusterId: ClusterId;
  /** The last block that is dropped. */
  readonly head: ChainHead;
  /** The hash of the archived segment that ends with it. */
  readonly archive: Hash;
  readonly proposer: NodeId;
}

const domain = "revoada/drop/1";
/** The number of newest sealed blocks that are never dropped, so that nodes that are slightly behind can follow block by block. */
export const leastKeptBlocks = 16;
/** Most blocks that one command drops, and one segment holds: dropping goes over them once, on every replica, between two entries. */
export const segmentBlocks = 512;
/** Largest checkpoint that replicas keep: it has to travel in one answer. */
const maxBaseBytes: number = 8 * 1024 * 1024;

function statementBytes({ clusterId, head, archive, proposer }: DropStatement): Uint8Array {
  return encodeCanonical({ domain, clusterId, height: head.height, hash: head.hash, archive, proposer });
}

/** The body of a drop command, signed by its proposer. */
export function encodeDrop(attestor: Signer, statement: Omit<DropStatement, "proposer">): Uint8Array {
  const { identity } = attestor;
  const bytes = statementBytes({ ...statement, proposer: identity.id });
  return encodeCanonical({ statement: bytes, signature: identity.sign(bytes) });
}

/** Decodes a drop command and checks that its proposer signed it. Throws `FABRIC_INVALID_VALUE` or `CHAIN_DROP_REFUSED`. */
function openDrop(body: Uint8Array, attestor: Signer): DropStatement {
  const fields = new FieldReader(decodeCanonical(body, "drop"), "drop");
  const bytes = fields.take("statement");
  const signature = fields.take("signature");
  fields.finish();
  if (!(bytes instanceof Uint8Array)) throw new InvalidValueError("drop.statement", bytes, "bytes");
  if (!(signature instanceof Uint8Array)) throw new InvalidValueError("drop.signature", signature, "bytes");
  const said = new FieldReader(decodeCanonical(bytes, "drop.statement"), "drop.statement");
  said.oneOf("domain", [domain]);
  const height = said.number("height");
  if (!Number.isSafeInteger(height) || height < 1) throw new InvalidValueError("drop.height", height, "a height");
  const statement = {
    clusterId: parseClusterId(said.take("clusterId"), "drop.clusterId"),
    head: { height, hash: parseHash(said.take("hash"), "drop.hash") },
    archive: parseHash(said.take("archive"), "drop.archive"),
    proposer: parseNodeId(said.take("proposer"), "drop.proposer"),
  };
  said.finish();
  if (!attestor.verifySignature(statement.proposer, bytes, signature))
    throw new MachineRefusal("CHAIN_DROP_REFUSED", `${statement.proposer} did not sign the drop`);
  return statement;
}

/**
 * Checks a drop and derives what replaces the blocks. That depends on the blocks alone, so every replica derives the same; the existence of the
 * archive rests on the proposer's signature.
 */
export function checkDrop(
  store: StoreReader,
  attestor: BlockAttestor & ChainAttestor,
  state: FormationState,
  body: Uint8Array,
): StateChange<FormationState> {
  const { genesis, formation, base: before } = state;
  const { clusterId, head, proposer } = openDrop(body, attestor);
  if (clusterId !== genesis.clusterId)
    throw new MachineRefusal("CLUSTER_OTHER_COMMAND", `the drop is of cluster ${clusterId}`);
  if (formation.nodes.get(proposer)?.replica !== "voter")
    throw new MachineRefusal("CLUSTER_NOT_A_VOTER", `proposer ${proposer} does not vote`);
  const { height, hash } = head;
  if (height === before.height && hash === before.hash) return { height, next: state };
  const fault = dropFault(store, state, height);
  if (fault !== undefined) throw new MachineRefusal("CHAIN_DROP_REFUSED", fault);
  if (hashAt(store, attestor, state, height) !== hash)
    throw new MachineRefusal("CHAIN_OTHER_HEAD", `height ${height} has another hash here`);
  const kept = keptBase(store);
  const base = attestor.condense({
    genesis: genesis.bytes,
    ...(kept === undefined ? {} : { from: kept.checkpoint }),
    records: [...keptRecords(store, before.height, height, { cosignatures: false })],
  });
  if (base.checkpoint.length > maxBaseBytes)
    throw new MachineRefusal("CHAIN_DROP_REFUSED", `the state there has more than ${maxBaseBytes} bytes`);
  return {
    height,
    next: { ...state, base: { height, hash } },
    write: (transaction) => dropBlocks(transaction, base, body),
  };
}

/** Why the blocks up to a height may not be dropped; undefined if they may. The same on every replica. */
function dropFault(store: StoreReader, state: FormationState, height: number): string | undefined {
  const { base, sealed, operatorSigned, formation } = state;
  if (height <= base.height) return `blocks up to ${base.height} are dropped already, not up to ${height}`;
  if (height > sealed.height) return `the chain is sealed up to ${sealed.height}, not up to ${height}`;
  if (sealed.height - height < leastKeptBlocks)
    return `of ${sealed.height} sealed blocks the last ${leastKeptBlocks} stay, ${height} is among them`;
  if (formation.operators !== undefined && height >= operatorSigned.height)
    return `an operator vouches for the chain up to ${operatorSigned.height}: that block and what is above it stays`;
  const seals = sealedHeights(store, base.height, height);
  if (seals[0] !== height) return `no seal stands over height ${height}`;
  if (height - base.height > segmentBlocks && seals.length > 1)
    return `${height - base.height} blocks at once, ${segmentBlocks} are the most`;
  return undefined;
}
