import { type Clock, FabricError, InvalidValueError, type SpaceTransaction, type WaitOptions } from "@revoada/fabric";
import {
  decodeSpaceAnswer,
  decodeSpaceRequest,
  encodeSpaceRefusal,
  encodeSpaceRequest,
  isSpaceCompaction,
  type SpaceTallies,
} from "@revoada/fabric/internal";
import { decodeCanonical } from "../core/cbor.ts";
import { isOverflowing } from "../core/space-trees/sweep.ts";
import { rangeConditions, tallySteps, updateSteps } from "../core/space-trees/tallies.ts";
import type { TreeSpace } from "../core/space-trees/tree-space.ts";
import { CatalogOutcomeUnknownError, SpaceBusyError, SpacesUnsupportedError } from "../errors.ts";
import type { ReplicaSpace } from "./replica-space.ts";
import type { WriteQueue } from "./write-queue.ts";

interface SpaceWritesOptions {
  readonly clock: Clock;
  readonly space: ReplicaSpace;
  readonly queue: WriteQueue;
  readonly mayUseTrees: () => boolean;
  readonly readBarrier: (options: WaitOptions) => Promise<unknown>;
  readonly signal: AbortSignal;
}

const maxPostponedMs = 30_000;
const maxRefusalBytes = 256;
const maxSweepMs = 600_000;

function hasDeletions(trees: TreeSpace, upToRevision: number): boolean {
  return (trees.deletions[0]?.revision ?? Infinity) <= upToRevision;
}

/** The manual states the limits of a space with trees, so a refusal by the first format says why it differs. */
function explained(answer: Uint8Array): Uint8Array {
  const fields = answer.length <= maxRefusalBytes ? decodeCanonical(answer) : undefined;
  if (!Array.isArray(fields) || fields[0] !== "CATALOG_TOO_LARGE") return answer;
  return encodeSpaceRefusal(
    new FabricError(fields[0], `${fields[1]}; limits are lower until all members are upgraded`),
  );
}

/** Sees the writes to one space through, also those that take more than one command. */
export class SpaceWrites {
  readonly #options: SpaceWritesOptions;
  /** The revision whose results `makeRoom` has spared last. */
  #spared = 0;

  constructor(options: SpaceWritesOptions) {
    this.#options = options;
  }

  async write(request: Uint8Array, options: WaitOptions): Promise<Uint8Array> {
    if (isSpaceCompaction(request)) return this.#compact(request, options);
    const hasTrees = this.#options.space.trees() !== undefined;
    const answer = await this.#options.queue.add(request, options);
    if (answer.length === 0) return this.#repeat(request, options);
    return hasTrees ? answer : explained(answer);
  }

  /** Compacts all history, if there are `minBytes` of it. The newest large transaction has until the next call to read its results. */
  async makeRoom(minBytes: number, options: WaitOptions): Promise<void> {
    const trees = this.#options.space.trees();
    if (trees === undefined || trees.status.historyBytes < minBytes) return;
    const { heldTo } = trees.status;
    const revision = heldTo > this.#spared ? heldTo : trees.revision;
    this.#spared = heldTo;
    if (revision <= trees.counters.base && heldTo === 0) return;
    await this.#options.queue.add(encodeSpaceRequest({ type: "compact", revision, isPhysical: true }), options);
  }

  /** Waits for whatever may have postponed a request, and proposes it again. */
  async #repeat(bytes: Uint8Array, options: WaitOptions): Promise<Uint8Array> {
    const { clock, space, queue, readBarrier } = this.#options;
    const request = decodeSpaceRequest(bytes);
    const deadlineMs = clock.monotonicMs() + (options.timeoutMs ?? maxPostponedMs);
    while (clock.monotonicMs() < deadlineMs) {
      await readBarrier(options);
      const { revision } = space.stored();
      const isReady = (trees: TreeSpace): boolean => !hasDeletions(trees, revision) && !isOverflowing(trees);
      if (!(await this.#until(isReady, deadlineMs - clock.monotonicMs(), options))) break;
      const again =
        request.type === "txn"
          ? encodeSpaceRequest({ ...request, tallies: await this.#tally(request.transaction, options) })
          : bytes;
      const answer = await queue.add(again, options);
      if (answer.length > 0) return answer;
    }
    throw new SpaceBusyError();
  }

  async #tally(transaction: SpaceTransaction, { signal }: WaitOptions): Promise<SpaceTallies | undefined> {
    const { space } = this.#options;
    const conditions = rangeConditions(transaction);
    if (conditions.length === 0) return undefined;
    const tallies = await space.inTurns(function* (_, trees) {
      return trees && (yield* tallySteps(trees, conditions));
    }, signal);
    // Replicas correct only for a few events, and counting may have taken long.
    return space.inTurns(function* (_, trees) {
      return trees && tallies && (yield* updateSteps(trees, conditions, tallies));
    }, signal);
  }

  async #compact(bytes: Uint8Array, options: WaitOptions): Promise<Uint8Array> {
    const { space, queue, mayUseTrees, readBarrier } = this.#options;
    const request = decodeSpaceRequest(bytes);
    if (request.type !== "compact") throw new InvalidValueError("request.type", request.type, "compact");
    if (!mayUseTrees()) throw new SpacesUnsupportedError();
    if (space.trees() === undefined) {
      // A space that was never written moves with its first command.
      await queue.add(encodeSpaceRequest({ type: "tidy", released: 0 }), options);
      if (!(await this.#until(() => true, options.timeoutMs ?? maxPostponedMs, options))) throw new SpaceBusyError();
    }
    const answer = await queue.add(bytes, options);
    if (!request.isPhysical) return answer;
    const { revision } = decodeSpaceAnswer("revision", answer);
    await readBarrier(options);
    const { base } = space.stored().counters;
    const isFree = (trees: TreeSpace): boolean => !hasDeletions(trees, revision) && trees.status.sweptRevision > base;
    if (await this.#until(isFree, options.timeoutMs ?? maxSweepMs, options)) return answer;
    throw new CatalogOutcomeUnknownError("compaction");
  }

  /** Waits until the space has trees that meet the condition. */
  #until(condition: (trees: TreeSpace) => boolean, timeoutMs: number, { signal }: WaitOptions): Promise<boolean> {
    const { space, signal: life } = this.#options;
    const holds = (): boolean => {
      const trees = space.trees();
      return trees !== undefined && condition(trees);
    };
    return space.until(holds, timeoutMs, signal === undefined ? life : AbortSignal.any([signal, life]));
  }
}
