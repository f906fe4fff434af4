import {
  type ChainAttestor,
  type ChainFollower,
  type ChainRecord,
  type Clock,
  type ClusterId,
  type Formation,
  type Genesis,
  type Hash,
  InvalidValueError,
  isFabricError,
  type Logger,
  type MachineStore,
  type Messenger,
  type NodeId,
  type Random,
} from "@revoada/fabric";
import { alignedDelayMs, FieldReader, ignore } from "@revoada/utils";
import { decodeCanonical, encodeCanonical } from "../codec.ts";
import { refusedForNow } from "../errors.ts";
import { sealedRecords, type KnownUpTo } from "../machine/kept-chain.ts";
import type { ClusterMachine } from "../machine/machine.ts";
import { protocols } from "../protocols.ts";
import { CondensedChain } from "./condensed-chain.ts";

/** Most bytes of chain in one answer; nodes that need more ask again. */
const maxAnswerBytes = 1024 * 1024;
/** Most bytes of blocks in the chain that a joining node gets. More would take a tenth of a second to verify, on both sides. */
const maxCondensedBytes = 256 * 1024;
/** Bytes of the local chain that are verified before other work gets a turn: about a hundred blocks, 25 ms. */
const ownBytesPerTurn = 64 * 1024;

export interface FormationViewOptions {
  readonly attestor: ChainAttestor;
  readonly transport: Messenger;
  readonly machine: ClusterMachine;
  readonly store: MachineStore;
  readonly genesis: Genesis;
  /** Recoveries that the join token named; they are trusted. */
  readonly recoveries: readonly Hash[];
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly cadenceMs: () => number;
  /** True while this node's own log keeps it current. */
  readonly isCurrent: () => boolean;
  /** Called after the known formation changed. */
  readonly onChange: () => void;
  /** Called after a member refused this node's connection. */
  readonly onRefused: (member: NodeId) => void;
}

/**
 * The newest formation that this node can prove: that of its own log, or that of the sealed chain that it got from other nodes. Determines which
 * peers are admitted.
 */
export class FormationView {
  readonly #options: FormationViewOptions;
  #follower: ChainFollower;
  readonly #withdrawals: (() => void)[] = [];
  readonly #condensedChain: CondensedChain;
  /** Condensed up to the head. Nodes that join get more blocks. */
  readonly #hopChain: CondensedChain;
  #hops: { readonly height: number; readonly hops: readonly Uint8Array[] } | undefined;
  /** Records from other nodes, above the head of the local store. */
  #records: ShownRecord[] = [];
  #recordsAfter = 0;
  #ownRefused = false;
  #cancel: (() => void) | undefined;
  #stopped = false;
  #refreshing: Promise<void> | undefined;
  #announced = 0;

  constructor(options: FormationViewOptions, chain?: Uint8Array) {
    this.#options = options;
    this.#follower = this.#followFromGenesis();
    this.#condensedChain = new CondensedChain({ ...options, pause: () => this.#pause() });
    this.#hopChain = new CondensedChain({ ...options, pause: () => this.#pause() });
    if (chain !== undefined) this.#adopt(decodeAnswer(chain));
    const { transport } = options;
    this.#withdrawals.push(
      transport.handle(protocols.chain, { onRequest: async (payload) => this.#answer(payload) }),
      transport.handle(protocols.sealed, { onMessage: (payload, { peer }) => this.#hear(payload, peer) }),
    );
    this.#schedule();
  }

  #followFromGenesis(): ChainFollower {
    const { attestor, genesis, recoveries, machine } = this.#options;
    return attestor.follow(genesis.bytes, genesis.clusterId, {
      // The local log is trusted: its applied entries came from voters or from the operator.
      believes: ({ hash }) =>
        recoveries.includes(hash) || machine.formation.state?.recoveries.some((known) => known.hash === hash) === true,
    });
  }

  /** Takes a sealed chain that begins at genesis, as a join returns it, if it reaches further than the known one. Throws `CHAIN_INVALID`. */
  takeWhole(chain: Uint8Array): void {
    const records = decodeAnswer(chain);
    const follower = this.#followFromGenesis();
    follower.advance(records);
    if (follower.head().height <= this.#follower.head().height) return;
    this.#follower = follower;
    this.#records = [];
    this.#recordsAfter = 0;
    this.#buffer(records, 0);
    this.#options.onChange();
  }

  get clusterId(): ClusterId {
    return this.#options.genesis.clusterId;
  }

  /** The newest formation that this node can prove. */
  formation(): Formation {
    const applied = this.#options.machine.formation.state?.formation;
    const followed = this.#follower.sealedFormation();
    return applied !== undefined && applied.generation >= followed.generation ? applied : followed;
  }

  /** True if the node is in the formation. */
  isKnown(id: NodeId): boolean {
    return this.formation().nodes.has(id);
  }

  /** Encodes the sealed chain above a node's head, up to about `maxBytes`. */
  prove(known: KnownUpTo, maxBytes: number = maxAnswerBytes): Uint8Array {
    return encodeAnswer(this.#recordsAbove(known, maxBytes));
  }

  /**
   * The sealed chain for a node that has none of it. Where the blocks have more than `maxBytes`, hops and a checkpoint replace the first of them.
   * Needs a replica on this node.
   */
  async condensed(maxBytes: number = maxCondensedBytes): Promise<Uint8Array> {
    const sealedHeight = (): number => this.#options.machine.formation.state?.sealed.height ?? 0;
    return encodeAnswer(await this.#condensedChain.upTo(sealedHeight, maxBytes));
  }

  /** Adopts the local log's sealed blocks. If none are new, fetches from `from` or a random node. */
  refresh(from?: NodeId): Promise<void> {
    // One at a time: two answers to one question overlap, and the second is refused.
    this.#refreshing ??= this.#refresh(from).finally(() => {
      this.#refreshing = undefined;
    });
    return this.#refreshing;
  }

  async #refresh(from: NodeId | undefined): Promise<void> {
    if (await this.#takeAllOwn()) return;
    const { transport, attestor, random } = this.#options;
    const others = [...this.formation().nodes.keys()].filter((id) => id !== attestor.identity.id);
    const peer = from ?? others[random.uint32() % Math.max(others.length, 1)];
    if (peer === undefined) return;
    const request = encodeKnown(this.#known());
    try {
      this.takeShown(await transport.request(peer, protocols.chain, request, { timeoutMs: 2000 }));
    } catch (error) {
      if (isFabricError(error, "TRANSPORT_NOT_ADMITTED") && !this.#stopped) this.#options.onRefused(peer);
      throw error;
    }
  }

  /** How far this node can follow the chain with its own log. Later records have to come from other nodes. */
  async proven(): Promise<KnownUpTo> {
    await this.#takeAllOwn();
    return this.#known();
  }

  /** True if there was something to take. Other work gets a turn between the pieces. */
  async #takeAllOwn(): Promise<boolean> {
    let took = false;
    while (this.#takeOwn() && !this.#stopped) {
      took = true;
      await this.#pause();
    }
    return took;
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#options.clock.nextTurn(resolve));
  }

  #known(): KnownUpTo {
    const { height } = this.#follower.head();
    const reached = this.#follower.reached();
    return reached > height ? { height, reached } : { height };
  }

  /** Takes the next part of the sealed chain from an untrusted peer, continuing from {@link proven}. Throws `CHAIN_INVALID`. */
  takeShown(answer: Uint8Array): void {
    const records = decodeAnswer(answer);
    if (records.length === 0 || this.#stopped) return;
    this.#adopt(records);
    this.#options.onChange();
  }

  /** Takes a piece of the sealed chain from this node's own store. True if there was one. */
  #takeOwn(): boolean {
    const { machine, store, logger } = this.#options;
    const { height } = this.#follower.head();
    const reached = this.#follower.reached();
    const sealed = machine.formation.state?.sealed.height ?? 0;
    if (sealed <= height || this.#ownRefused) return false;
    try {
      this.#follower.advance(bounded(sealedRecords(store, this.#known(), sealed), ownBytesPerTurn));
    } catch (error) {
      this.#ownRefused = true;
      logger.error("the local chain does not verify", { height, error });
      return false;
    }
    this.#dropHeld();
    return this.#follower.reached() > reached;
  }

  /** Drops buffered records that are now in the store. */
  #dropHeld(): void {
    const sealed = this.#options.machine.formation.state?.sealed.height ?? 0;
    const { height } = this.#follower.head();
    if (sealed < height) return;
    this.#records = [];
    this.#recordsAfter = height;
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel?.();
    for (const withdraw of this.#withdrawals) withdraw();
  }

  /** Notifies nodes without a replica of a new seal. Best effort. */
  announce(): void {
    const { transport, machine } = this.#options;
    const state = machine.formation.state;
    if (state === undefined || state.sealed.height <= this.#announced) return;
    this.#announced = state.sealed.height;
    const message = encodeCanonical({ height: state.sealed.height });
    for (const [id, { replica }] of state.formation.nodes)
      if (replica === "none") transport.send(id, protocols.sealed, message);
  }

  /** A notice of a new seal only makes this node ask for it. */
  #hear(payload: Uint8Array, peer: NodeId): void {
    const { logger, isCurrent } = this.#options;
    try {
      const fields = new FieldReader(decodeCanonical(payload, "sealed"), "sealed");
      const height = fields.number("height");
      fields.finish();
      if (this.#stopped || isCurrent() || height <= this.#follower.head().height) return;
    } catch (error) {
      logger.debug("malformed seal notice", { peer, error });
      return;
    }
    this.refresh(peer).catch((error: unknown) => logger.debug("chain refresh failed", { error }));
  }

  #schedule(): void {
    const { clock, cadenceMs, isCurrent, logger } = this.#options;
    this.#cancel = clock.schedule(alignedDelayMs(cadenceMs(), clock), () => {
      this.#dropHeld();
      const work = isCurrent() ? Promise.resolve() : this.refresh();
      work
        .catch((error: unknown) => logger.debug("chain refresh failed", { error }))
        .finally(() => {
          if (!this.#stopped) this.#schedule();
        });
    });
  }

  /** All of the sealed chain that this node has, for an export. Hops and a checkpoint replace blocks that were left out. */
  parts(): {
    readonly genesis: Uint8Array;
    readonly base?: { readonly hops: readonly Uint8Array[]; readonly checkpoint: Uint8Array };
    readonly blocks: readonly Uint8Array[];
    readonly seals: readonly Uint8Array[];
  } {
    const genesis = this.#options.genesis.bytes;
    const records = this.#recordsAbove({ height: 0 }, Number.POSITIVE_INFINITY);
    const end = records.findLastIndex(({ kind }) => kind === "checkpoint");
    const of = (kind: ChainRecord["kind"]): readonly Uint8Array[] =>
      records.slice(end + 1).flatMap((record) => (record.kind === kind ? [record.bytes] : []));
    const parts = { genesis, blocks: of("block"), seals: of("seal") };
    const checkpoint = records[end]?.bytes;
    return checkpoint === undefined
      ? parts
      : { ...parts, base: { checkpoint, hops: this.#hopsOf(records.slice(0, end)) } };
  }

  /** A hop for each change of voters from genesis to a sealed height, and maybe beyond. Rejects with `CHAIN_BEHIND` if it is not known here yet. */
  async hops(height: number): Promise<readonly Uint8Array[]> {
    const ownHeight = (): number => this.#options.machine.formation.state?.sealed.height ?? 0;
    if (ownHeight() >= height)
      return (await this.#hopChain.upTo(ownHeight, 0)).flatMap(({ kind, bytes }) => (kind === "hop" ? [bytes] : []));
    if (this.#hops !== undefined && this.#hops.height >= height) return this.#hops.hops;
    if (this.#follower.head().height < height) await this.refresh().catch(ignore("the height is checked below"));
    const followed = this.#follower.head().height;
    if (followed < height)
      throw refusedForNow("CHAIN_BEHIND", `this node has ${followed} of ${height} blocks; try again`);
    this.#hops = { height: followed, hops: this.#hopsOf(this.#recordsAbove({ height: 0 }, Number.POSITIVE_INFINITY)) };
    return this.#hops.hops;
  }

  /** The hops on the way to a checkpoint. Blocks on that way are condensed to hops. */
  #hopsOf(way: readonly ChainRecord[]): readonly Uint8Array[] {
    const { attestor, genesis } = this.#options;
    const hops: Uint8Array[] = [];
    let from: { readonly from?: Uint8Array } = {};
    let blocks: ChainRecord[] = [];
    const condense = (): void => {
      if (blocks.length === 0) return;
      const passed = attestor.condense({ genesis: genesis.bytes, ...from, records: blocks });
      hops.push(...passed.hops.map(({ bytes }) => bytes));
      blocks = [];
    };
    for (const record of way) {
      if (record.kind === "block" || record.kind === "seal") {
        blocks.push(record);
        continue;
      }
      condense();
      if (record.kind === "hop") hops.push(record.bytes);
      else from = { from: record.bytes };
    }
    condense();
    return hops;
  }

  #adopt(records: readonly ChainRecord[]): void {
    const { height } = this.#follower.head();
    this.#follower.advance(records);
    this.#buffer(records, height);
  }

  #buffer(records: readonly ChainRecord[], afterHeight: number): void {
    let height = afterHeight;
    for (const record of records) {
      if (record.kind === "block") height += 1;
      else if (record.kind !== "seal") ({ height } = this.#options.attestor.placeOf(record));
      this.#records.push({ record, height });
    }
  }

  #answer(payload: Uint8Array): Uint8Array {
    const fields = new FieldReader(decodeCanonical(payload, "chain request"), "chain request");
    const known = takeKnown(fields);
    fields.finish();
    return this.prove(known);
  }

  #recordsAbove(known: KnownUpTo, maxBytes: number): readonly ChainRecord[] {
    const { machine, store } = this.#options;
    const state = machine.formation.state;
    if (state !== undefined && state.sealed.height >= this.#follower.head().height) {
      return bounded(sealedRecords(store, known, state.sealed.height), maxBytes);
    }
    // The follower has complete sealed parts of the chain; records below the requested height are left out one by one.
    const own = Math.max(this.#recordsAfter, state?.base.height ?? 0);
    const above: ChainRecord[] = known.height < own ? [...sealedRecords(store, known, own)] : [];
    const begin = Math.max(known.height, own);
    const isShort = ({ record, height }: ShownRecord): boolean =>
      height > begin && !(record.kind === "hop" && height <= (known.reached ?? 0));
    above.push(...this.#records.filter(isShort).map(({ record }) => record));
    return bounded(above, maxBytes);
  }
}

/** A record, and the height that it reaches. */
interface ShownRecord {
  readonly record: ChainRecord;
  readonly height: number;
}

/**
 * Reads only as many records as fit, ending with a seal, hop or checkpoint so that the receiver can accept them all.
 */
function bounded(records: Iterable<ChainRecord>, maxBytes: number): readonly ChainRecord[] {
  const taken: ChainRecord[] = [];
  let bytes = 0;
  let end = 0;
  for (const record of records) {
    bytes += record.bytes.length;
    // Always include the first sealed range, or the receiver could make no progress.
    if (bytes > maxBytes && end > 0) break;
    taken.push(record);
    if (record.kind !== "block") end = taken.length;
  }
  return taken.slice(0, end);
}

/** How far this node has the chain, as part of a request. */
export function encodeKnown({ height, reached }: KnownUpTo, more: Readonly<Record<string, number>> = {}): Uint8Array {
  return encodeCanonical({ ...more, afterHeight: height, ...(reached === undefined ? {} : { reached }) });
}

/** Takes such words from a message. Throws `FABRIC_INVALID_VALUE`. */
export function takeKnown(fields: FieldReader): KnownUpTo {
  const height = fields.number("afterHeight");
  const reached = fields.take("reached");
  for (const [name, value] of [
    ["afterHeight", height],
    ["reached", reached ?? 0],
  ] as const) {
    if (typeof value !== "number" || !Number.isSafeInteger(value) || value < 0)
      throw new InvalidValueError(fields.at(name), value, "a height");
  }
  return reached === undefined ? { height } : { height, reached: reached as number };
}

/** The wire names of record types. */
const answerKinds = ["block", "seal", "hop", "checkpoint"] as const;

function encodeAnswer(records: readonly ChainRecord[]): Uint8Array {
  return encodeCanonical(records.map(({ kind, bytes }) => [(answerKinds as readonly string[]).indexOf(kind), bytes]));
}

/** Decodes an answer: blocks and seals, or hops and a checkpoint that replace blocks. Throws `FABRIC_INVALID_VALUE`. */
export function decodeAnswer(bytes: Uint8Array): readonly ChainRecord[] {
  const value = decodeCanonical(bytes, "chain answer");
  if (!Array.isArray(value)) throw new InvalidValueError("chain answer", value, "a list of blocks and seals");
  return value.map((item: unknown, index): ChainRecord => {
    const [place, record] = Array.isArray(item) ? (item as unknown[]) : [];
    const kind = typeof place === "number" ? answerKinds[place] : undefined;
    if (kind === undefined || !(record instanceof Uint8Array)) {
      throw new InvalidValueError(`chain answer.${index}`, item, `one of ${answerKinds.join(", ")}`);
    }
    return { kind, bytes: record };
  });
}
