import type {
  Formation,
  FormationCommand,
  LimitedRole,
  OperatorSignature,
  Transition,
} from "../formation/formation.ts";
import type { ClusterId, Generation, Hash, LogIndex, NodeId, StoreId, Term } from "../ids.ts";
import type { Identity } from "./identity.ts";

/** The fixed facts of a cluster. The hash of their encoding is the cluster id. */
export interface GenesisInput {
  /** 32 random bytes, so that two clusters of one declaration differ. */
  readonly nonce: Uint8Array;
  readonly createdMs: number;
  /** Canonical bytes of the declaration. */
  readonly declaration: Uint8Array;
  readonly storeId: StoreId;
  readonly zone: string;
  readonly version: string;
  /** At least one where the strategy requires operator signatures. */
  readonly operators: readonly NodeId[];
}

/** Genesis, decoded and checked. */
export interface Genesis extends GenesisInput {
  readonly founder: NodeId;
  readonly clusterId: ClusterId;
  /** The exact signed bytes; the chain's block 0. */
  readonly bytes: Uint8Array;
}

/** The end of a chain. Genesis has height 0. */
export interface ChainHead {
  readonly height: number;
  readonly hash: Hash;
}

/** The head of a chain, with the state needed to append. */
export interface ChainTip extends ChainHead {
  /**
   * The peaks of the Merkle tree over genesis and all blocks *below* this one, the largest first: one for each bit that is set in `height`.
   * Empty for genesis.
   */
  readonly history: readonly Hash[];
}

/** The state after a command. The command's last block commits to it. */
export interface ChainState {
  readonly formation: Formation;
  /** Committed time: the largest `timeMs` of the commands so far, milliseconds since the epoch. */
  readonly timeMs: number;
  /** The recovery blocks *before* this command, in order. */
  readonly recoveries: readonly ChainHead[];
}

/** One committed transition, with its log position and the signed command. */
export interface BlockInput {
  readonly previous: ChainTip;
  /** The formation's generation after this transition. */
  readonly generation: Generation;
  readonly term: Term;
  readonly index: LogIndex;
  /** Which transition of the command this is, from 0. */
  readonly ordinal: number;
  /** The exact signed bytes of the formation command. */
  readonly command: Uint8Array;
  /** The resulting state. Set on a command's last block only. */
  readonly after?: ChainState;
}

export interface Block extends ChainTip {
  readonly bytes: Uint8Array;
}

/** One voter's signature over a head. */
export interface SealSignature {
  readonly signer: NodeId;
  readonly signature: Uint8Array;
}

/** A head signed by a majority of the voters before it, including the leader. */
export interface Seal {
  readonly head: ChainHead;
  readonly leader: NodeId;
  readonly signatures: readonly SealSignature[];
}

/** An operator's approval of transitions and their reason, bound to one chain head. */
export interface ApprovalStatement {
  readonly clusterId: ClusterId;
  readonly head: ChainHead;
  readonly transitions: readonly Transition[];
  readonly reason: string;
}

/** An operator's signature under a sealed head, to confirm the chain up to there. It follows the seal. */
export interface Cosignature extends OperatorSignature {
  readonly head: ChainHead;
}

/** Why a chain was refused, and at which height. */
export interface ChainFault {
  readonly reason:
    | "bad-magic"
    | "unknown-version"
    | "truncated"
    | "malformed"
    | "bad-genesis"
    | "wrong-cluster"
    | "broken-link"
    | "bad-signature"
    | "missing-signature"
    | "not-a-voter"
    | "out-of-order"
    | "generation-gap"
    | "wrong-commitment"
    | "illegal-transition"
    | "bad-seal"
    | "unsealed-voter-change"
    | "unbelieved-recovery"
    | "wrong-checkpoint"
    | "untrusted"
    | "unproven"
    | "archived"
    | "gap"
    | "overlap"
    | "unapproved-shift"
    | "not-an-operator"
    | "bad-cosignature"
    | "bad-export"
    | "trailing-bytes";
  readonly height: number;
  readonly message: string;
}

/** A block by which one node continued alone. It rests on that node's signature; no majority agreed. */
export interface ChainRecovery extends ChainHead {
  readonly node: NodeId;
  /** The nodes that the recovery removed. */
  readonly lost: readonly NodeId[];
  /** The reason that the command gives. */
  readonly reason: string;
  readonly timeMs: number;
}

/** The operator signature status of a chain. */
export interface OperatorVerdict {
  /** The operator keys at the head, in order. */
  readonly inForce: readonly NodeId[];
  /**
   * The highest sealed head that an operator has confirmed, by a cosignature or by approving the command before it; genesis if there is none.
   * Sealed blocks above it await an operator.
   */
  readonly signed: ChainHead;
}

/** The exporter of a chain, by its signature over the whole file. The validity of the blocks does not depend on it. */
export interface ExportVerdict {
  readonly exporter: NodeId;
  /** By the exporter's own clock, milliseconds since the epoch. */
  readonly exportedMs: number;
  /** Heights of the first and the last block. */
  readonly from: number;
  readonly to: number;
  /** True if the exporter is in the formation after the last block. */
  readonly isMember: boolean;
}

export type ChainVerdict =
  | {
      readonly ok: true;
      readonly clusterId: ClusterId;
      readonly head: ChainHead;
      /** The highest sealed head; undefined if no block is sealed. */
      readonly sealed?: ChainHead;
      readonly generation: Generation;
      /** The height of the checkpoint that the verification started from, if not from genesis. */
      readonly base?: number;
      /**
       * Recoveries in the chain, in order: after the loss of a majority one node continued alone. Its key alone could have made such a block, with or
       * without an operator.
       */
      readonly recoveries: readonly ChainRecovery[];
      /** Present if the chain was founded with operator keys. */
      readonly operators?: OperatorVerdict;
      /** Present if the chain came as a signed export. */
      readonly export?: ExportVerdict;
    }
  | { readonly ok: false; readonly fault: ChainFault };

/**
 * One record of a chain. A hop is a sealed block without its command, after which the sealing voters change. Hops lead over dropped blocks to a
 * checkpoint, which is the whole state at a sealed block.
 */
export interface ChainRecord {
  readonly kind: "genesis" | "block" | "seal" | "cosignature" | "hop" | "checkpoint";
  readonly bytes: Uint8Array;
}

/** The checkpoint and hops that replace archived blocks. */
export interface ChainBase {
  /** The last archived block. */
  readonly head: ChainHead;
  /** The state there, with the seal over it. */
  readonly checkpoint: Uint8Array;
  /** One hop per change of sealing voters, ordered by height. */
  readonly hops: readonly ChainHop[];
}

export interface ChainHop {
  readonly height: number;
  readonly bytes: Uint8Array;
}

/** Follows one cluster's chain from genesis, accepting only sealed blocks. */
export interface ChainFollower {
  /** The last block taken; genesis if there is none. */
  head(): ChainHead;
  /** The height that hops have reached on the way to a checkpoint; that of the head if there are none. */
  reached(): number;
  /** The formation at the sealed head; that of genesis if nothing is sealed. */
  sealedFormation(): Formation;
  /**
   * Accepts blocks and seals that continue the chain and end with a seal over the last block, all or nothing. Hops and a checkpoint may replace
   * blocks; hops alone may come first, and the rest later. Throws `CHAIN_INVALID`.
   */
  advance(records: readonly ChainRecord[]): void;
}

/** A join token's public half, as the cluster stores it. */
export interface TokenRecord {
  /** 32 hex characters. */
  readonly tokenId: string;
  /** Hex ed25519 public key that proves possession of the token. */
  readonly publicKey: NodeId;
  /** Milliseconds since the epoch, by committed time. */
  readonly expiresMs: number;
  readonly usesLeft: number;
  /** A label: one printable line of at most 64 characters. */
  readonly label?: string;
  /** The only role that admitted nodes may get; absent: any. */
  readonly limitedTo?: LimitedRole;
  /** True if nodes with that role limit are not restricted to what their own pods need. */
  readonly fullRights?: boolean;
}

/** A join token with its secret. */
export interface JoinToken {
  readonly clusterId: ClusterId;
  readonly addresses: readonly string[];
  /** Node ids that the newcomer may trust at first contact. */
  readonly voters: readonly NodeId[];
  readonly tokenId: string;
  /** The ed25519 seed, 32 bytes. */
  readonly seed: Uint8Array;
  /** Hashes of the recovery blocks to trust, in order; absent if the cluster never lost its majority. */
  readonly recoveries?: readonly Hash[];
}

/** Roots of trust in addition to the cluster id. */
export interface FollowOptions {
  /**
   * Decides whether to trust a recovery block. By default none is trusted, because a single stolen key could forge one.
   */
  readonly believes?: (recovery: ChainHead) => boolean;
  /** A trusted checkpoint to start from instead of genesis. */
  readonly from?: Uint8Array;
}

/** One key, with the signature scheme and the hash of its cluster. */
export interface Signer {
  readonly identity: Identity;
  verifySignature(signer: NodeId, message: Uint8Array, signature: Uint8Array): boolean;
  hash(bytes: Uint8Array): Hash;
}

/** Makes and opens genesis, formation commands and their blocks. */
export interface BlockAttestor extends Signer {
  createGenesis(input: GenesisInput): Genesis;
  /** Decodes and checks a genesis: its form and its founder's signature. */
  openGenesis(bytes: Uint8Array): Genesis;

  /** Canonical bytes of a command with this identity's signature; `proposer` must be this identity. */
  signCommand(command: FormationCommand): Uint8Array;
  /** Signs that another key is this identity's next one, in this cluster; for a `succeed` transition. */
  signSuccession(clusterId: ClusterId, successor: NodeId): Uint8Array;
  /** Decodes a command and checks the signatures of its proposer and of keys that name a successor. */
  openCommand(bytes: Uint8Array): FormationCommand;

  /** The block of one transition. Deterministic: every replica makes the same bytes. */
  makeBlock(input: BlockInput): Block;
  /** The hash by which the next block and seals refer to a block. Throws `CHAIN_INVALID` for a malformed block. */
  blockHash(bytes: Uint8Array): Hash;
}

/** Operators' signatures: approvals before a change, cosignatures after it. */
export interface ApprovalAttestor extends Signer {
  /** The canonical bytes of the statement that an operator approves. */
  encodeApproval(statement: ApprovalStatement): Uint8Array;
  /** Decodes and checks the form of such bytes. */
  readApproval(bytes: Uint8Array): ApprovalStatement;
  /** Signs an approval as an operator. It is valid after one head only. */
  signApproval(statement: ApprovalStatement): OperatorSignature;
  /** True for a valid signature under this statement by the key that it names. Whether the key is an operator's is checked elsewhere. */
  checkApproval(statement: ApprovalStatement, signature: OperatorSignature): boolean;
  /** This identity's signature, as an operator, under a head. */
  cosign(clusterId: ClusterId, head: ChainHead): Cosignature;
  /** Canonical bytes of a cosignature. */
  encodeCosignature(cosignature: Cosignature): Uint8Array;
  /** Decodes a cosignature and checks that the key which it names made it for this cluster. */
  openCosignature(bytes: Uint8Array, clusterId: ClusterId): Cosignature;
}

/** Voters' signatures under a head, and the seals made of them. */
export interface SealAttestor extends Signer {
  /** This identity's signature under a head. */
  signHead(clusterId: ClusterId, head: ChainHead): SealSignature;
  /** True for a signature under this head by the key that it names. */
  checkHead(clusterId: ClusterId, head: ChainHead, signature: SealSignature): boolean;
  /** Canonical bytes of a seal. */
  encodeSeal(seal: Seal): Uint8Array;
  /** Decodes a seal without verifying it. */
  readSeal(bytes: Uint8Array): Seal;
  /** Decodes a seal and checks that the leader and a majority of the voters signed it. */
  openSeal(bytes: Uint8Array, clusterId: ClusterId, voters: ReadonlySet<NodeId>): Seal;
}

/** Consecutive blocks, seals and cosignatures, starting at genesis or a checkpoint. */
export interface ChainStretch {
  readonly genesis: Uint8Array;
  readonly from?: Uint8Array;
  readonly records: readonly ChainRecord[];
}

/** Follows, verifies, condenses and exports whole chains. */
export interface ChainAttestor extends Signer {
  /** Encodes a chain file: genesis, blocks, seals and cosignatures in order. With a base, its hops and checkpoint replace the blocks below. */
  exportChain(parts: {
    readonly genesis: Uint8Array;
    readonly base?: { readonly hops: readonly Uint8Array[]; readonly checkpoint: Uint8Array };
    readonly blocks: readonly Uint8Array[];
    readonly seals: readonly Uint8Array[];
    readonly cosignatures?: readonly Uint8Array[];
  }): Uint8Array;
  /**
   * Condenses a part of a chain to hops and a checkpoint, from genesis or another checkpoint on. It must end with a sealed end of a command that is
   * no recovery. For verified chains: signatures are not checked again. Throws `CHAIN_INVALID`.
   */
  condense(stretch: ChainStretch): ChainBase;
  /** Encodes a segment of a chain: from genesis or a checkpoint to the checkpoint at its end. */
  archiveChain(stretch: ChainStretch & { readonly to: Uint8Array }): Uint8Array;
  /** Parses the records of a chain file without verifying them. Throws `CHAIN_INVALID`. */
  readChain(file: Uint8Array): readonly ChainRecord[];
  /** The block that a hop or checkpoint refers to. Checks only the encoding. Throws `CHAIN_INVALID`. */
  placeOf(record: ChainRecord): ChainHead;
  /** Verifies a chain file against the cluster id alone. Never throws on bad input. */
  verifyChain(bytes: Uint8Array, clusterId: ClusterId): ChainVerdict;

  /** A follower of the cluster that this genesis founded. Throws `CHAIN_INVALID`. */
  follow(genesis: Uint8Array, clusterId: ClusterId, options?: FollowOptions): ChainFollower;
}

/** The inputs of a join token. */
export interface TokenInput {
  readonly clusterId: ClusterId;
  readonly addresses: readonly string[];
  readonly voters: readonly NodeId[];
  readonly expiresMs: number;
  readonly uses: number;
  /** 48 random bytes: 16 for the id, 32 for the seed. */
  readonly random: Uint8Array;
  /** Hashes of the recovery blocks that a joining node should trust. */
  readonly recoveries?: readonly Hash[];
}

/** Join tokens and the proofs of their possession. */
export interface TokenAttestor {
  createToken(input: TokenInput): { readonly token: JoinToken; readonly record: TokenRecord };
  /** One line of text, `rvd1…`. */
  encodeToken(token: JoinToken): string;
  decodeToken(text: string): JoinToken;
  /** Proves possession of a token for one connection and one node: signs (channel binding ‖ cluster id ‖ node id). */
  proveToken(token: JoinToken, channelBinding: Uint8Array, node: NodeId): Uint8Array;
  checkTokenProof(
    record: TokenRecord,
    clusterId: ClusterId,
    channelBinding: Uint8Array,
    node: NodeId,
    proof: Uint8Array,
  ): boolean;
}

/**
 * Signing, linking and checking, for one identity. Everything is deterministic but key generation; nothing here touches a disk
 * or a network. Decoding refuses with `CHAIN_INVALID` or `TOKEN_INVALID`.
 */
export interface Attestor extends BlockAttestor, ApprovalAttestor, SealAttestor, ChainAttestor, TokenAttestor {}
