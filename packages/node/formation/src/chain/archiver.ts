import {
  type ArchivedSegment,
  type ArchiveOrder,
  type ArchiveSink,
  type ChainAttestor,
  type ChainBase,
  type ChainRecord,
  type ClusterId,
  type DutyChain,
  isFabricError,
  type Logger,
  type MachineStore,
} from "@revoada/fabric";
import { ArchiveBrokenError, CommandRefusedError } from "../errors.ts";
import { encodeDrop, leastKeptBlocks, segmentBlocks } from "../machine/drop.ts";
import { sealEnvelope } from "../machine/envelope.ts";
import type { FormationState } from "../machine/formation-state.ts";
import { keptBase, keptRecords, sealedHeights } from "../machine/kept-chain.ts";
import type { ClusterMachine } from "../machine/machine.ts";
import { openResult } from "../machine/result.ts";
import type { Propose } from "../parts.ts";

export interface ArchiverOptions {
  readonly attestor: ChainAttestor;
  readonly machine: ClusterMachine;
  readonly store: MachineStore;
  readonly propose: Propose;
  readonly holdsReplica: () => boolean;
  readonly logger: Logger;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
}

/**
 * A segment that could be archived now, with the command that drops its blocks afterwards.
 *
 * @internal
 */
export interface PlannedSegment extends Omit<ArchivedSegment, "dropped" | "bytes"> {
  readonly file: Uint8Array;
  /** The envelope to propose to the log. */
  readonly command: Uint8Array;
}

/** The blocks above the base up to the end of the segment. */
interface Segment {
  readonly from: ChainBase | undefined;
  readonly end: ChainBase;
  readonly records: readonly ChainRecord[];
}

/** How long the cluster may take to agree to a drop. */
const dropTimeoutMs = 10_000;
/** Records whose signatures are checked before other work gets a turn; blocks are never separated from their seal. */
const recordsPerTurn = 32;

/** The name of a segment's file: which cluster, and which blocks. */
function archiveName(clusterId: ClusterId, first: number, last: number): string {
  const padded = (height: number): string => String(height).padStart(12, "0");
  return `${clusterId.slice(0, 16)}-${padded(first)}-${padded(last)}.chain`;
}

/**
 * Archives sealed blocks, one segment at a time. A segment is written to the sink, read back and verified with all signatures; then a command drops
 * its blocks, and every replica checks that command. After a crash in between, the segment is written again, under the same name and, if it is a full
 * one, with the same bytes.
 *
 * @internal
 */
export class ChainArchiver implements DutyChain {
  readonly #options: ArchiverOptions;

  constructor(options: ArchiverOptions) {
    this.#options = options;
  }

  async archive(
    order: ArchiveOrder,
    { signal, mayDrop = () => undefined }: { readonly signal: AbortSignal; readonly mayDrop?: () => void },
  ): Promise<ArchivedSegment | undefined> {
    const { machine } = this.#options;
    const state = this.#state();
    const segment = this.#next(state, order);
    if (segment === undefined) return undefined;
    const { first, last, name, file, command } = this.#planned(state, segment);
    const facts = { first, last, name, bytes: file.length };
    if (order.dryRun === true) return { ...facts, dropped: false };
    await order.sink.put(name, file, { signal });
    await this.#verify(segment, order.sink, { name, file, state, signal });
    signal.throwIfAborted();
    mayDrop();
    const { result } = await this.#options.propose(command, { signal, timeoutMs: dropTimeoutMs });
    try {
      openResult(result);
    } catch (error) {
      // Another node had these blocks dropped meanwhile.
      const isDone = (machine.formation.state?.base.height ?? 0) >= last;
      if (!isFabricError(error, "CHAIN_DROP_REFUSED") || !isDone) throw error;
    }
    this.#options.logger.info("archived and dropped blocks", { first, last, place: order.sink.place, name });
    return { ...facts, dropped: true };
  }

  /** The next segment, for callers that write and verify it themselves. */
  plan(order: Omit<ArchiveOrder, "sink" | "dryRun">): PlannedSegment | undefined {
    const state = this.#state();
    const segment = this.#next(state, order);
    return segment === undefined ? undefined : this.#planned(state, segment);
  }

  #planned({ genesis }: FormationState, { from, end, records }: Segment): PlannedSegment {
    const { attestor } = this.#options;
    const start = from === undefined ? {} : { from: from.checkpoint };
    const file = attestor.archiveChain({ genesis: genesis.bytes, ...start, records, to: end.checkpoint });
    const first = (from?.head.height ?? 0) + 1;
    const last = end.head.height;
    const name = archiveName(genesis.clusterId, first, last);
    const body = encodeDrop(attestor, { clusterId: genesis.clusterId, head: end.head, archive: attestor.hash(file) });
    return { first, last, name, file, command: sealEnvelope("drop", body) };
  }

  #state(): FormationState {
    const { machine, holdsReplica } = this.#options;
    const { state } = machine.formation;
    if (state === undefined || !holdsReplica())
      throw new CommandRefusedError("CHAIN_DROP_REFUSED", "this node has no replica: ask a master");
    return state;
  }

  /** The next segment. The end of a full one depends on the chain alone, so a retry writes the same file. */
  #next(state: FormationState, { keepBlocks, partial = false }: Omit<ArchiveOrder, "sink">): Segment | undefined {
    const { store } = this.#options;
    const from = keptBase(store);
    const base = from?.head.height ?? 0;
    const limit = droppableHeight(state, keepBlocks);
    if (limit <= base || (!partial && limit - base < segmentBlocks)) return undefined;
    const within = sealedHeights(store, base, Math.min(limit, base + segmentBlocks));
    const beyond = within.length > 0 ? [] : sealedHeights(store, base, limit).slice(-1);
    for (const height of [...within, ...beyond]) {
      const records = [...keptRecords(store, base, height, { cosignatures: true })];
      const end = this.#condense(state, from, records);
      if (end !== undefined) return { from, end, records };
    }
    return undefined;
  }

  /** Undefined if no verifier could continue from that height: after a recovery, until another block follows. */
  #condense(
    state: FormationState,
    from: ChainBase | undefined,
    records: readonly ChainRecord[],
  ): ChainBase | undefined {
    const start = from === undefined ? {} : { from: from.checkpoint };
    const blocks = records.filter(({ kind }) => kind !== "cosignature");
    try {
      return this.#options.attestor.condense({ genesis: state.genesis.bytes, ...start, records: blocks });
    } catch (error) {
      if (!isFabricError(error, "CHAIN_INVALID")) throw error;
      this.#options.logger.debug("no checkpoint possible at this height", { error });
      return undefined;
    }
  }

  /** Reads the segment back and verifies it, trusting only its starting point. */
  async #verify(
    { from, end }: Segment,
    sink: ArchiveSink,
    given: {
      readonly name: string;
      readonly file: Uint8Array;
      readonly state: FormationState;
      readonly signal: AbortSignal;
    },
  ): Promise<void> {
    const { attestor } = this.#options;
    const { name, file, state, signal } = given;
    const kept = await sink.get(name, { signal });
    if (attestor.hash(kept) !== attestor.hash(file))
      throw new ArchiveBrokenError(sink.place, name, "it reads back differently");
    try {
      const [, ...records] = attestor.readChain(kept);
      const follower = attestor.follow(state.genesis.bytes, state.genesis.clusterId, {
        believes: ({ hash }) => state.recoveries.some((known) => known.hash === hash),
        ...(from === undefined ? {} : { from: from.checkpoint }),
      });
      for (const stretch of stretchesOf(records.slice(0, -1))) {
        follower.advance(stretch);
        await this.#options.pause();
        signal.throwIfAborted();
      }
      if (follower.head().hash !== end.head.hash)
        throw new ArchiveBrokenError(sink.place, name, `it ends at height ${follower.head().height}`);
    } catch (error) {
      if (!isFabricError(error, "CHAIN_INVALID")) throw error;
      throw new ArchiveBrokenError(sink.place, name, error.message);
    }
  }
}

/**
 * The highest block that may be dropped. Where the cluster has operator keys, blocks that no operator has signed are kept, and so is the last
 * signature.
 */
function droppableHeight(
  { sealed, operatorSigned, formation }: Pick<FormationState, "sealed" | "operatorSigned" | "formation">,
  keepBlocks: number,
): number {
  const sealedPart = sealed.height - Math.max(keepBlocks, leastKeptBlocks);
  return formation.operators === undefined ? sealedPart : Math.min(sealedPart, operatorSigned.height - 1);
}

/** Cut behind seals, and behind the cosignatures that follow them. */
function stretchesOf(records: readonly ChainRecord[]): readonly (readonly ChainRecord[])[] {
  const stretches: ChainRecord[][] = [[]];
  for (const [index, record] of records.entries()) {
    const current = stretches.at(-1) as ChainRecord[];
    current.push(record);
    const isEnd = record.kind !== "block" && records[index + 1]?.kind !== "cosignature";
    if (isEnd && current.length >= recordsPerTurn) stretches.push([]);
  }
  return stretches.filter((stretch) => stretch.length > 0);
}
