import type {
  ChainHead,
  ChainRecovery,
  ClusterId,
  Cosignature,
  FollowOptions,
  Formation,
  FormationCommand,
  Genesis,
  LogIndex,
  NodeId,
  Seal,
  SignatureVerifier,
  Term,
  Transition,
} from "@revoada/fabric";
import { applyTransition, type FormationStep } from "@revoada/fabric/formation";
import { afterBlock, afterSeal, isRecovery, shortId } from "@revoada/fabric/internal";
import { refusePromise } from "@revoada/utils";
import { type BlockFields, readBlock } from "./block.ts";
import { copyBytes } from "./canonical.ts";
import type { ChainRecord } from "./chain-file.ts";
import { type CommittedState, stateCommitter, type StateCommitter } from "./chain-state.ts";
import { encodeCheckpoint, openCheckpoint, type OpenedCheckpoint } from "./checkpoint.ts";
import { beginCommand, checkCommitment, continueCommand, recoveryBy } from "./command-blocks.ts";
import { openCosignature } from "./cosignature.ts";
import { refuse } from "./faults.ts";
import { openGenesis } from "./genesis.ts";
import { appendLeaf } from "./history.ts";
import { checkHop, openHop } from "./hop.ts";
import { placeOfRecord } from "./place-of-record.ts";
import { checkSeal, readSeal } from "./seal.ts";
import {
  copyOfState,
  type OpenedCommand,
  stateAtCheckpoint,
  stateAtGenesis,
  type VerifierState,
} from "./verifier-state.ts";

/** Options of a verifier. The cluster id is its root of trust. */
export interface ChainVerifierOptions extends Pick<FollowOptions, "believes"> {
  readonly genesis: Uint8Array;
  readonly clusterId: ClusterId;
  readonly verifier: SignatureVerifier;
}

/** One block that was accepted. */
export interface VerifiedBlock extends ChainHead {
  readonly term: Term;
  readonly index: LogIndex;
  readonly ordinal: number;
  readonly command: FormationCommand;
  readonly transition: Transition;
}

/** The state that the last whole command of a verifier led to, with its trees: for proofs. Undefined before the first. */
export let committedBy: (verifier: ChainVerifier) => CommittedState | undefined;

/**
 * Follows a chain, block by block and seal by seal, and derives who may sign what.
 *
 * - A command is proposed by a voter of the formation before it. All of its blocks follow from that formation and the command.
 * - A seal is signed by a majority of the voters. A command that changes the voters (ids and stores) takes effect for seals once the voters *before* it
 *   have sealed its last block; no second such command may come before that. So a minority of voter keys cannot vote itself in.
 * - A recovery is the one command without a majority: a node with a replica declares that it continues alone, and is the only voter from that block on.
 *   A single stolen key could do that, so it is refused with `unbelieved-recovery` unless `believes` accepts it.
 * - The last block of each command commits to all blocks before it and to the resulting state.
 * - Where genesis has operator keys, a command that no failure forces needs the approval of one of them, made for the head before the command. Operators
 *   also sign sealed heads; such a cosignature follows the seal.
 *
 * Refusals throw `CHAIN_INVALID` with the fault and change nothing. A block without a seal rests on its proposer alone. For chains from untrusted
 * peers use {@link ChainVerifier.advance}, which takes blocks only together with their seal.
 *
 * @example
 * ```ts
 * const follower = new ChainVerifier({ genesis, clusterId, verifier: ed25519Verifier() });
 * follower.advance(proof);
 * follower.sealedFormation().nodes.get(node);
 * ```
 */
export class ChainVerifier {
  readonly genesis: Genesis;
  readonly #verifier: SignatureVerifier;
  readonly #believes: (recovery: ChainHead) => boolean;
  readonly #states: StateCommitter = stateCommitter();
  #state: VerifierState;
  #sealers: { readonly of: readonly NodeId[]; readonly set: ReadonlySet<NodeId> } | undefined;

  static {
    committedBy = (verifier) => verifier.#state.committed;
  }

  constructor(options: ChainVerifierOptions) {
    const genesis = openGenesis(options.genesis, options.verifier);
    if (genesis.clusterId !== options.clusterId) {
      refuse("wrong-cluster", 0, `this is the chain of ${genesis.clusterId}, expected ${options.clusterId}`);
    }
    this.genesis = genesis;
    this.#verifier = options.verifier;
    this.#believes = (recovery) => refusePromise("believes", options.believes?.(recovery) ?? false);
    this.#state = stateAtGenesis(genesis);
  }

  /** The last block that was accepted; genesis if there is none. */
  head(): ChainHead {
    return this.#state.rules.head;
  }

  /** The height that hops have reached on the way to a checkpoint; that of the head if there are none. */
  reached(): number {
    const { leap, rules } = this.#state;
    return (leap ?? rules).head.height;
  }

  /** The highest sealed head; undefined if no block is sealed. */
  sealed(): ChainHead | undefined {
    return this.#state.sealed;
  }

  /** The formation after the last block. */
  formation(): Formation {
    return this.#state.rules.formation;
  }

  /** The formation at the sealed head; that of genesis if nothing is sealed. */
  sealedFormation(): Formation {
    return this.#state.sealedFormation;
  }

  /** The present voters: the next seal needs its leader and a majority of them. The same set until they change. */
  sealVoters(): ReadonlySet<NodeId> {
    const { voters } = this.#state.rules.sealing;
    if (this.#sealers?.of !== voters) this.#sealers = { of: voters, set: new Set(voters) };
    return this.#sealers.set;
  }

  /** True while a voter change awaits the seal of the previous voters. */
  awaitsVoterSeal(): boolean {
    return this.#state.rules.sealing.pending !== undefined;
  }

  /** The recoveries in the chain, in order. */
  recoveries(): readonly ChainRecovery[] {
    return this.#state.recoveries;
  }

  /**
   * The highest head that an operator has signed, or whose command one has approved; genesis if there is none. It may be above the sealed head.
   */
  operatorSigned(): ChainHead {
    return this.#state.rules.operatorSigned;
  }

  /** How many blocks of the last command are still to come: 0 at the end of a whole chain. */
  blocksToCome(): number {
    const { opened } = this.#state;
    return opened === undefined ? 0 : opened.steps.length - opened.done;
  }

  /** Committed time: the largest of all commands so far, milliseconds since the epoch. */
  committedTime(): number {
    return this.#state.rules.timeMs;
  }

  /** The header of the last block; undefined for genesis. */
  headHeader(): Uint8Array | undefined {
    return this.#state.header;
  }

  /**
   * A checkpoint of the last sealed head at the end of a command, for another verifier to continue from. Undefined if nothing is sealed yet, or
   * the last sealed block is a recovery.
   */
  checkpoint(): Uint8Array | undefined {
    const { mark } = this.#state;
    return mark === undefined ? undefined : encodeCheckpoint(mark);
  }

  /** Continues from a checkpoint instead of genesis. Throws `CHAIN_INVALID` unless it is consistent. The caller has to trust its source. */
  static from(bytes: Uint8Array, options: Omit<ChainVerifierOptions, "genesis">): ChainVerifier {
    const checkpoint = openCheckpoint(bytes, options.verifier);
    const verifier = new ChainVerifier({ ...options, genesis: checkpoint.genesis.bytes });
    verifier.#goOnFrom(checkpoint);
    return verifier;
  }

  #goOnFrom(checkpoint: OpenedCheckpoint): void {
    this.#state = stateAtCheckpoint(this.#state, checkpoint, this.#states.commit(checkpoint.parts.state));
  }

  /** An independent copy of this verifier. */
  fork(): ChainVerifier {
    const { bytes, clusterId } = this.genesis;
    const copy = new ChainVerifier({
      genesis: bytes,
      clusterId,
      verifier: this.#verifier,
      believes: this.#believes,
    });
    copy.#state = copyOfState(this.#state);
    return copy;
  }

  /** Accepts the next block. */
  addBlock(bytes: Uint8Array): VerifiedBlock {
    const state = this.#state;
    if (state.leap !== undefined)
      refuse("archived", state.leap.head.height, "blocks are omitted up to there, and no checkpoint follows");
    const { head } = state.rules;
    const height = head.height + 1;
    const block = readBlock(bytes, height);
    if (block.height !== height) refuse("broken-link", height, `the block has height ${block.height}`);
    if (block.previous !== head.hash)
      refuse("broken-link", height, `the block follows ${shortId(block.previous)}, expected ${shortId(head.hash)}`);
    const opened =
      this.blocksToCome() === 0
        ? beginCommand(state, block, this.genesis.clusterId, this.#verifier)
        : continueCommand(state.opened as OpenedCommand, block);
    const step = opened.steps[opened.done] as FormationStep;
    if (block.ordinal !== step.ordinal) {
      refuse("out-of-order", height, `ordinal ${block.ordinal}, the next transition of its command is ${step.ordinal}`);
    }
    if (block.generation !== step.formation.generation) {
      refuse("generation-gap", height, `generation ${block.generation}, expected ${step.formation.generation}`);
    }
    const { hash } = block;
    if (isRecovery(opened.command) && !this.#believes({ height, hash })) {
      const who = shortId(opened.command.proposer);
      refuse(
        "unbelieved-recovery",
        height,
        `${who} continued alone after a lost majority, and this recovery is not trusted`,
      );
    }
    return this.#append(block, opened, step, copyBytes(block.header));
  }

  /** Accepts a seal over a block at or below the head and above the last sealed one. */
  addSeal(bytes: Uint8Array): Seal {
    const state = this.#state;
    const { rules } = state;
    const seal = readSeal(bytes, rules.head.height);
    const { height, hash } = seal.head;
    const base = state.sealed?.height ?? 0;
    if (height <= base) refuse("bad-seal", height, `the chain is sealed up to ${base} already`);
    const covered = state.unsealed.slice(0, height - base);
    const last = covered[covered.length - 1];
    if (height > rules.head.height || last === undefined)
      refuse("bad-seal", height, `the chain ends at ${rules.head.height}`);
    if (last.hash !== hash)
      refuse("bad-seal", height, `it is over ${shortId(hash)}, the block there is ${shortId(last.hash)}`);
    checkSeal(seal, this.genesis.clusterId, this.sealVoters(), this.#verifier);
    this.#mark(seal.head, bytes);
    state.sealedFormation =
      height === rules.head.height
        ? rules.formation
        : covered.reduce(
            (formation, { transition, timeMs }) => applyTransition(formation, transition, timeMs),
            state.sealedFormation,
          );
    state.sealed = seal.head;
    state.unsealed = state.unsealed.slice(covered.length);
    state.rules = { ...rules, sealing: afterSeal(rules.sealing, height) };
    return seal;
  }

  /** Keeps the data for a checkpoint: a sealed head at the end of a command that is no recovery. */
  #mark({ height }: ChainHead, seal: Uint8Array): void {
    const { rules, header, history } = this.#state;
    const { head, formation, timeMs, recoveries, sealing } = rules;
    const isRecoveryBlock = recoveries[recoveries.length - 1]?.height === height;
    if (height !== head.height || header === undefined || isRecoveryBlock || this.blocksToCome() > 0) return;
    this.#state.mark = {
      genesis: this.genesis.bytes,
      header,
      history,
      state: { formation, timeMs, recoveries },
      seal: copyBytes(seal),
      sealers: sealing.voters.toSorted(),
    };
  }

  /** Accepts an operator's signature under the sealed head, right after the seal. */
  addCosignature(bytes: Uint8Array): Cosignature {
    const state = this.#state;
    const cosignature = openCosignature(bytes, this.genesis.clusterId, this.#verifier);
    const { head, operator } = cosignature;
    const { rules } = state;
    if (state.sealed?.height !== head.height || state.sealed.hash !== head.hash || rules.head.height !== head.height)
      refuse("bad-cosignature", head.height, `it is not over the sealed head ${state.sealed?.height ?? 0}`);
    if (rules.formation.operators?.has(operator) !== true)
      refuse("not-an-operator", head.height, `${shortId(operator)} was no operator key then`);
    state.rules = { ...rules, operatorSigned: head };
    return cosignature;
  }

  /**
   * Accepts a hop over omitted blocks, from a sealed head or another hop, sealed by the voters up to there. Until a checkpoint follows, only the
   * voters at its end are known.
   */
  addHop(bytes: Uint8Array): ChainHead {
    const { voters, height } = this.#leapFrom();
    const hop = openHop(bytes, height + 1);
    if (hop.head.height <= height)
      refuse("broken-link", hop.head.height, `a hop to an earlier height, the chain is known up to ${height}`);
    const { clusterId } = this.genesis;
    checkHop(hop, { clusterId, voters, verifier: this.#verifier, believes: this.#believes });
    this.#state.leap = { head: hop.head, voters: new Set(hop.state.voters), sealers: voters };
    return hop.head;
  }

  /** Continues from a later checkpoint, sealed by the voters that the chain or the last hop names. */
  addCheckpoint(bytes: Uint8Array): ChainHead {
    const { voters, height } = this.#leapFrom();
    const checkpoint = openCheckpoint(bytes, this.#verifier);
    const { genesis, head, seal, parts } = checkpoint;
    const { clusterId } = this.genesis;
    if (genesis.clusterId !== clusterId)
      refuse("wrong-cluster", head.height, `the checkpoint is of cluster ${shortId(genesis.clusterId)}`);
    const { leap } = this.#state;
    const isHop = leap?.head.hash === head.hash;
    if (head.height <= height && !isHop)
      refuse("broken-link", head.height, `an earlier checkpoint, the chain is known up to ${height}`);
    const sealers = isHop ? leap.sealers : voters;
    checkSeal(seal, clusterId, sealers, this.#verifier);
    if ([...sealers].toSorted().join() !== parts.sealers.join())
      refuse("wrong-checkpoint", head.height, "the checkpoint names other voters than those that had to seal it");
    this.#goOnFrom(checkpoint);
    return { height: head.height, hash: head.hash };
  }

  /** The point after which blocks may be omitted: the sealed head, or the last hop above it. */
  #leapFrom(): { readonly voters: ReadonlySet<NodeId>; readonly height: number } {
    const { leap, rules, sealed } = this.#state;
    if (leap !== undefined) return { voters: leap.voters, height: leap.head.height };
    const { height } = rules.head;
    if (height !== (sealed?.height ?? 0))
      refuse("bad-seal", height, "blocks are omitted above it, and no seal covers it");
    return { voters: this.sealVoters(), height };
  }

  /**
   * Accepts blocks and seals that continue the chain and end with a seal over the last block, all or nothing. For chains from untrusted peers, such
   * as admission proofs. Hops and a checkpoint may replace blocks.
   */
  advance(records: readonly ChainRecord[]): void {
    const before = copyOfState(this.#state);
    try {
      this.#beginAnew(records);
      for (const record of records) this.#advanceOne(record);
      const { sealed, rules } = this.#state;
      const { head } = rules;
      if (head.height > 0 && sealed?.height !== head.height)
        refuse("bad-seal", head.height, "no seal covers the last block");
    } catch (error) {
      this.#state = before;
      throw error;
    }
  }

  /** Hops that start below the accepted ones form a separate complete path, possibly through other blocks. */
  #beginAnew([first]: readonly ChainRecord[]): void {
    const { leap } = this.#state;
    if (first === undefined || leap === undefined || (first.kind !== "hop" && first.kind !== "checkpoint")) return;
    const { height } = placeOfRecord(first);
    if (height < leap.head.height || (first.kind === "hop" && height === leap.head.height))
      this.#state.leap = undefined;
  }

  #advanceOne(record: ChainRecord): void {
    if (record.kind === "hop") this.addHop(record.bytes);
    else if (record.kind === "checkpoint") this.addCheckpoint(record.bytes);
    else if (record.kind === "genesis")
      refuse("malformed", this.#state.rules.head.height, "a genesis in the middle of a chain");
    else {
      // The full blocks supersede the hops.
      this.#state.leap = undefined;
      if (record.kind === "block") this.addBlock(record.bytes);
      else if (record.kind === "seal") this.addSeal(record.bytes);
      else this.addCosignature(record.bytes);
    }
  }

  #append(block: BlockFields, opened: OpenedCommand, step: FormationStep, header: Uint8Array): VerifiedBlock {
    const state = this.#state;
    const { rules } = state;
    const { command } = opened;
    const { height, hash, term, index, ordinal } = block;
    const history = appendLeaf(state.history, rules.head.height, rules.head.hash);
    const next = afterBlock(rules, opened, step, { height, hash });
    const done = opened.done + 1;
    const { timeMs } = next;
    const committed =
      done === opened.steps.length
        ? // A recovery's block cannot commit to its own hash.
          this.#states.commit({ formation: next.formation, timeMs, recoveries: rules.recoveries })
        : undefined;
    checkCommitment(block, history, committed);
    // Validation is complete.
    if (isRecovery(command))
      state.recoveries = [...state.recoveries, recoveryBy(command, rules.formation, { height, hash })];
    state.rules = next;
    state.history = history;
    state.header = header;
    if (committed !== undefined) state.committed = committed;
    state.term = term;
    state.index = index;
    state.opened = { ...opened, done };
    state.unsealed.push({ hash, transition: step.transition, timeMs });
    return { height, hash, term, index, ordinal, command, transition: step.transition };
  }
}
