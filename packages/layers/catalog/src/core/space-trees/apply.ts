import { FabricError, InvalidValueError, isFabricError, keySpaceLimits, type SpaceRange } from "@revoada/fabric";
import {
  checkSpaceGrant,
  decodeSpaceRequest,
  encodeSpaceAnswer,
  encodeSpaceRefusal,
  type SpaceChange,
  type SpaceRequest,
} from "@revoada/fabric/internal";
import { type Change, putChange } from "../evaluate.ts";
import { readCurrent } from "../read.ts";
import { applySpaceRequests, checkExpiry, refusals, type SpaceEffects, type Surroundings } from "../spaces/apply.ts";
import { counterBytes, liveCounters } from "../spaces/counters.ts";
import { encodeLease, SpaceLayout } from "../spaces/layout.ts";
import { StoredSpace } from "../../migrations/first-key-space/stored-space.ts";
import { Postponed, scanCost } from "./cost.ts";
import { nextBlock } from "./event-log.ts";
import { continueClearing, continueMove } from "../../migrations/first-key-space/move.ts";
import { Planner } from "./planner.ts";
import { noBytes } from "./span.ts";
import { isOverflowing, mustSweepFirst, raiseFloor, releaseResults, sweep } from "./sweep.ts";
import { TreeSpace } from "./tree-space.ts";
import { TreeWriter } from "./tree-writer.ts";

/** Once a command has cost this much, its other requests get no answer and are proposed again. */
const commandCost = 2 * scanCost;
const commandResultBytes = 1_048_576;
/** The previous values that a command loads for the watches that keep up. */
const maxPreviousBytes = 1_048_576;

/** Like {@link applySpaceRequests}, once the cluster has allowed trees for spaces. The answer to a postponed request is empty. */
export function applyInTrees(
  around: Surroundings,
  owner: string,
  requests: readonly Uint8Array[],
): ReturnType<typeof applySpaceRequests> {
  const stored = new StoredSpace(around.transaction, around.state, new SpaceLayout(owner));
  const found = TreeSpace.of(stored);
  const space = found ?? (continueMove(around.transaction, stored) ? TreeSpace.of(stored) : undefined);
  if (space === undefined) return applySpaceRequests(around, owner, requests);
  const command = new TreeCommand(around, space);
  const answers: Uint8Array[] = [];
  for (const request of requests) {
    answers.push(command.apply(request));
    if (command.isSpent) break;
  }
  return { answers, effects: command.finish(found === undefined) };
}

class TreeCommand {
  readonly #around: Surroundings;
  readonly #space: TreeSpace;
  readonly #writer: TreeWriter;
  readonly #effects: SpaceEffects;
  readonly #ranges: SpaceRange[] = [];
  /** While history overflows, a command may put only as much as it has freed. */
  #allowedBytes = Infinity;
  #cost = 0;
  #resultBytes = 0;
  #previousBytes = 0;
  #tidies = false;

  constructor(around: Surroundings, space: TreeSpace) {
    this.#around = around;
    this.#space = space;
    this.#writer = new TreeWriter(around.transaction, space);
    this.#effects = { owner: space.stored.layout.owner, before: space.revision, revisions: [], leases: [] };
    const { changedAt, base } = space.counters;
    // A restore or recovery has raised the floor, to a revision at which watches can start.
    if (changedAt === 0 && space.status.eventsKeptAt !== base) {
      raiseFloor(space, base, true);
      releaseResults(space, base);
    }
    if (!isOverflowing(space)) return;
    const { historyBytes } = space.status;
    sweep(around.transaction, space);
    if (isOverflowing(space)) this.#allowedBytes = historyBytes - space.status.historyBytes;
  }

  get isSpent(): boolean {
    return this.#cost > commandCost || this.#resultBytes > commandResultBytes;
  }

  apply(bytes: Uint8Array): Uint8Array {
    const planner = new Planner(this.#space);
    let request: SpaceRequest;
    let answer: Uint8Array;
    try {
      request = decodeSpaceRequest(bytes);
      answer = this.#decide(request, planner);
    } catch (error) {
      if (error instanceof Postponed) return noBytes;
      if (!isFabricError(error, "CATALOG_FUTURE_REVISION", ...refusals)) throw error;
      return encodeSpaceRefusal(error);
    } finally {
      this.#cost += planner.cost;
      this.#resultBytes += planner.resultBytes;
    }
    this.#write(request, planner);
    return answer;
  }

  finish(hasMoved: boolean): SpaceEffects {
    const space = this.#space;
    const { transaction } = this.#around;
    const { stored, status, counters } = space;
    if (this.#tidies && !mustSweepFirst(space)) this.#writer.continueDeletion();
    if (status.phase === "clearing" && (this.#tidies || hasMoved)) continueClearing(this.#around, space);
    sweep(transaction, space);
    const hasChanged = space.revision > this.#effects.before;
    // Snapshots find the space by this key, and are taken when the catalog's revision has risen.
    if (hasChanged || hasMoved) this.#set(stored.layout.marker, counterBytes(space.revision));
    if (hasChanged) counters.changedAt = stored.state.revision;
    liveCounters.write(transaction, stored.layout.owner, counters);
    space.layout.writeStatus(transaction, status);
    return this.#ranges.length === 0 ? this.#effects : { ...this.#effects, ranges: this.#ranges };
  }

  /** Writes nothing. */
  #decide(request: SpaceRequest, planner: Planner): Uint8Array {
    const { stored, counters, revision } = this.#space;
    switch (request.type) {
      case "txn": {
        const outcome = planner.transact(request);
        if (planner.putBytes > this.#allowedBytes) throw new Postponed();
        this.#allowedBytes -= planner.putBytes;
        return this.#around.needsAnswers ? encodeSpaceAnswer("steps", outcome) : noBytes;
      }
      case "grant":
        checkSpaceGrant({ leases: counters.leases, lease: (id) => stored.lease(id) }, request, keySpaceLimits);
        break;
      case "expire":
        checkExpiry(stored, request, this.#around.term);
        planner.endLease(request.id);
        break;
      case "revoke":
        planner.endLease(request.id);
        break;
      case "compact":
        if (request.revision <= revision) break;
        throw new FabricError(
          "CATALOG_FUTURE_REVISION",
          `revision ${request.revision} is ahead of the newest one, ${revision}`,
        );
      case "tidy":
        break;
      default:
        throw new InvalidValueError("request.type", request.type, "a write");
    }
    return encodeSpaceAnswer("revision", planner);
  }

  #write(request: SpaceRequest, planner: Planner): void {
    const space = this.#space;
    const { status, counters } = space;
    // The watchers of a large deletion need time too.
    if (planner.hasUnread || planner.changes.some(({ type }) => type === "span")) {
      status.heldFrom ||= space.revision;
      status.heldTo = space.revision;
    }
    if (planner.changes.length > 0) {
      this.#writeRevision(planner);
      if (request.type === "txn") status.quotaBytes = request.quotaBytes ?? status.quotaBytes;
    }
    if (request.type === "compact") {
      if (request.revision > counters.base) raiseFloor(space, request.revision, true);
      if (request.isPhysical) releaseResults(space, counters.base - 1);
    } else if (request.type === "tidy") {
      this.#tidies = true;
      releaseResults(space, request.released);
    } else if ("id" in request) this.#setLease(request.id, request.type === "grant" ? request.ttlMs : undefined);
  }

  #writeRevision({ changes }: Planner): void {
    const space = this.#space;
    const revision = ++space.counters.revision;
    const listed: SpaceChange[] = [];
    let place = 0;
    for (const change of changes) {
      const { key } = change;
      if (change.type === "span") {
        const { end, lease } = change;
        place = nextBlock(place);
        this.#writer.beginDeletion({
          revision,
          firstPlace: place,
          place,
          key,
          end,
          lease,
          hidesAll: lease === undefined,
        });
        this.#ranges.push({ key, end });
        place = nextBlock(place);
        continue;
      }
      const { entry, replaced } = change;
      this.#previousBytes += replaced?.valueBytes ?? 0;
      if (this.#previousBytes > maxPreviousBytes) this.#ranges.push({ key });
      else listed.push({ key, entry, previous: replaced && space.entry(key, replaced) });
      this.#writer.change({ revision, place: place++ }, key, entry, replaced);
    }
    this.#effects.revisions.push(listed);
  }

  /** Without `ttlMs`, the lease ends. */
  #setLease(id: bigint, ttlMs: number | undefined): void {
    const { stored, counters } = this.#space;
    this.#set(stored.layout.leaseKey(id), ttlMs === undefined ? undefined : encodeLease({ ttlMs, keys: 0, bytes: 0 }));
    counters.leases += ttlMs === undefined ? -1 : 1;
    this.#effects.leases.push(id);
  }

  /** Puts an ordinary key, or deletes one that exists. */
  #set(key: Uint8Array, value: Uint8Array | undefined): void {
    const { stored } = this.#space;
    const replaced = readCurrent(stored.reader, stored.state, key);
    const change: Change =
      value === undefined
        ? { type: "delete", key, leaseBefore: replaced?.lease, replaced }
        : putChange(stored.state, { key, value }, replaced, undefined);
    stored.state = this.#around.write([change]);
  }
}
