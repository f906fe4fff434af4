import {
  type ChainAttestor,
  type ChainBase,
  type ChainRecord,
  type Genesis,
  isFabricError,
  type Logger,
  type MachineStore,
} from "@revoada/fabric";
import { keptBase, keptRecords, sealedHeights } from "../machine/kept-chain.ts";

export interface CondensedChainOptions {
  readonly attestor: ChainAttestor;
  readonly genesis: Genesis;
  readonly store: MachineStore;
  readonly logger: Logger;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
}

/** A block is replayed in less than a tenth of a millisecond, without its signatures. */
const blocksPerTurn = 256;
/** Heights from which a verifier cannot continue are never adjacent. */
const maxAttempts = 8;

/**
 * Builds a short form of the sealed chain for nodes that have none of it: a hop for each change of who seals, a checkpoint, and the blocks above it.
 * It can be verified from the cluster id alone.
 *
 * The condensed part is cached, so the chain is not read again for each node that joins.
 */
export class CondensedChain {
  readonly #options: CondensedChainOptions;
  #base: ChainBase | undefined;

  constructor(options: CondensedChainOptions) {
    this.#options = options;
  }

  /** The short chain up to a sealed height, with at most `maxBytes` of blocks where a checkpoint can replace the others. */
  async upTo(sealedHeight: () => number, maxBytes: number): Promise<readonly ChainRecord[]> {
    const { store, pause } = this.#options;
    for (;;) {
      const base = this.#from();
      const blocks = (): Iterable<ChainRecord> =>
        keptRecords(store, base?.head.height ?? 0, sealedHeight(), { cosignatures: false });
      const fitting = within(blocks(), maxBytes);
      if (fitting !== undefined) return [...recordsOf(base), ...fitting];
      const next = this.#next(base, sealedHeight());
      if (next === undefined) return [...recordsOf(base), ...blocks()];
      this.#base = next;
      await pause();
    }
  }

  /** The higher of two bases: the one that replaces dropped blocks, and the cached one. */
  #from(): ChainBase | undefined {
    const kept = keptBase(this.#options.store);
    if (this.#base === undefined || (kept?.head.height ?? 0) > this.#base.head.height) this.#base = kept;
    return this.#base;
  }

  #next(base: ChainBase | undefined, sealedHeight: number): ChainBase | undefined {
    const { store } = this.#options;
    const above = base?.head.height ?? 0;
    const turnEnd = above + blocksPerTurn;
    const first = sealedHeights(store, above, Math.min(sealedHeight, turnEnd)).slice(0, maxAttempts);
    const next = this.#firstOf(base, first);
    if (next !== undefined || sealedHeight <= turnEnd) return next;
    return this.#firstOf(base, sealedHeights(store, turnEnd, sealedHeight).toReversed().slice(0, maxAttempts));
  }

  #firstOf(base: ChainBase | undefined, heights: readonly number[]): ChainBase | undefined {
    for (const height of heights) {
      const next = this.#condense(base, height);
      if (next !== undefined) return next;
    }
    return undefined;
  }

  /** Undefined if no verifier could continue from that height: after a recovery, until another block follows. */
  #condense(base: ChainBase | undefined, height: number): ChainBase | undefined {
    const { attestor, genesis, store, logger } = this.#options;
    const records = [...keptRecords(store, base?.head.height ?? 0, height, { cosignatures: false })];
    const from = base === undefined ? {} : { from: base.checkpoint };
    try {
      const { head, checkpoint, hops } = attestor.condense({ genesis: genesis.bytes, ...from, records });
      return { head, checkpoint, hops: [...(base?.hops ?? []), ...hops] };
    } catch (error) {
      if (!isFabricError(error, "CHAIN_INVALID")) throw error;
      logger.debug("no checkpoint possible at this height", { height, error });
      return undefined;
    }
  }
}

/** All records, or undefined if they exceed the limit; reading stops there. */
function within(records: Iterable<ChainRecord>, maxBytes: number): readonly ChainRecord[] | undefined {
  const taken: ChainRecord[] = [];
  let bytes = 0;
  for (const record of records) {
    bytes += record.bytes.length;
    if (bytes > maxBytes) return undefined;
    taken.push(record);
  }
  return taken;
}

function recordsOf(base: ChainBase | undefined): readonly ChainRecord[] {
  if (base === undefined) return [];
  const hops = base.hops.map(({ bytes }): ChainRecord => ({ kind: "hop", bytes }));
  return [...hops, { kind: "checkpoint", bytes: base.checkpoint }];
}
