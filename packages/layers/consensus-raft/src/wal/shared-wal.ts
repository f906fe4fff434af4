import { InvalidValueError, type RecoveredLog, type StoreId } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { LogClosedError, LogForgottenError, LogTooManyGroupsError } from "./errors.ts";
import { maxGroupIdBytes } from "./format.ts";
import { GroupLog } from "./group-log.ts";
import type { LogImage } from "./log-image.ts";
import { checkOptions, type WalOptions } from "./options.ts";
import type { WalFault } from "./recovery.ts";
import { WalStore, type WalLogStore } from "./store.ts";
import { WalEngine, type EngineOptions } from "./wal-engine.ts";
import { engineOptions } from "./wal-log-store.ts";

/** Options of {@link sharedWal}. Sizes cover all groups together. */
export interface SharedWalOptions extends Omit<WalOptions, "groupId"> {
  /** The cluster id, at most 32 bytes. A log with another id is rejected. */
  readonly clusterId?: Uint8Array;
  /** How many groups there may be, dropped ones not counted; 10,000 by default. */
  readonly maxGroups?: number;
}

/** A group that a log of many holds. */
export interface SharedWalGroup extends RecoveredLog {
  readonly groupId: Uint8Array;
}

/** What {@link SharedWal.open} finds. */
export interface RecoveredWal {
  /** One for all groups: a wiped disk is another store for each of them. */
  readonly storeId: StoreId;
  readonly groups: readonly SharedWalGroup[];
  /** Defects found during recovery. */
  readonly faults: readonly WalFault[];
}

/**
 * One write-ahead log for many groups.
 *
 * Appends of all groups that arrive during a flush share the next write and sync. Each append is atomic.
 */
export interface SharedWal extends AsyncDisposable {
  /**
   * Opens the log if necessary and returns its contents. A store's first `open` does so too. After a failed write or
   * sync, the log and all stores are reopened.
   */
  open(): Promise<RecoveredWal>;
  /**
   * The log of the group with this id of 1 to 32 bytes: a new one where the log does not know it. One store of a group is open at a time; to
   * open another, close the first.
   *
   * Its `open` rejects with what `walLogStore` rejects with, with `LOG_TOO_MANY_GROUPS`, and with `LOG_FORGOTTEN` where the group was
   * dropped. Closing it closes nothing but itself.
   */
  store(groupId: Uint8Array): WalLogStore;
  /**
   * Deletes a group, whose store must be closed. Its id is rejected from then on, because a replica that lost its votes
   * must not rejoin.
   */
  forget(groupId: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

/** Segments allowed beyond twice the live size. */
const slackSegments = 4;

/** A log of many groups in one directory. Throws `FABRIC_INVALID_VALUE` where an option is out of range. */
export function sharedWal(options: SharedWalOptions): SharedWal {
  const { clusterId, maxGroups = 10_000, ...rest } = options;
  checkOptions({ ...rest, ...(clusterId === undefined ? {} : { groupId: clusterId }) });
  if (!Number.isSafeInteger(maxGroups) || maxGroups < 1)
    throw new InvalidValueError("maxGroups", maxGroups, "an integer above 0");
  return new Shared(engineOptions(rest, true, clusterId ?? new Uint8Array(0)), maxGroups);
}

class Shared implements SharedWal {
  readonly #options: EngineOptions;
  readonly #maxGroups: number;
  #engine: WalEngine | undefined;
  #opening: Promise<WalEngine> | undefined;
  /** Stores that are open over the engine. */
  #open: Map<LogImage, GroupLog> = new Map();
  /** Groups without a store whose entries are being moved: opening one waits. */
  readonly #moved: Map<LogImage, Promise<void>> = new Map();
  #moving: Promise<void> | undefined;
  #closed = false;

  constructor(options: EngineOptions, maxGroups: number) {
    this.#options = options;
    this.#maxGroups = maxGroups;
  }

  async open(): Promise<RecoveredWal> {
    const { image, storeId, faults } = await this.#current();
    const groups: SharedWalGroup[] = [];
    for (const group of image.groups.values()) {
      if (group.forgotten || group.sections === 0) continue;
      const { id: groupId, hardState, base, lastIndex, suspect } = group;
      groups.push({ groupId, storeId, hardState, base, lastIndex, integrity: suspect ? "corrupt" : "ok" });
    }
    return { storeId, groups, faults };
  }

  store(groupId: Uint8Array): WalLogStore {
    const id = checkGroupId(groupId);
    return new WalStore({
      acquire: () => this.#acquire(id),
      release: async (log) => {
        log.detach();
        await log.drained();
        this.#release(log);
      },
    });
  }

  async forget(groupId: Uint8Array): Promise<void> {
    const log = await this.#acquire(checkGroupId(groupId));
    try {
      await log.forget();
    } finally {
      log.detach();
      this.#release(log);
    }
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#opening?.catch(ignore("its caller gets the error"));
    for (const log of this.#open.values()) log.detach();
    await this.#moving;
    await this.#engine?.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** The open log; opens it, and opens it anew after a failure. */
  #current(): Promise<WalEngine> {
    if (this.#closed) return Promise.reject(new LogClosedError("closed"));
    const engine = this.#engine;
    if (this.#opening === undefined && engine !== undefined && engine.failure === undefined)
      return Promise.resolve(engine);
    this.#opening ??= this.#openEngine().finally(() => (this.#opening = undefined));
    return this.#opening;
  }

  async #openEngine(): Promise<WalEngine> {
    await this.#moving;
    await this.#engine?.close();
    this.#engine = undefined;
    const engine = await WalEngine.open(this.#options);
    engine.onRolled = () => {
      if (this.#engine === engine) this.#moving ??= this.#makeSpace(engine).finally(() => (this.#moving = undefined));
    };
    this.#engine = engine;
    this.#open = new Map();
    return engine;
  }

  async #acquire(id: Uint8Array): Promise<GroupLog> {
    const engine = await this.#current();
    const known = engine.image.find(id);
    if (known?.forgotten === true) throw new LogForgottenError(id);
    if (known !== undefined) await this.#moved.get(known);
    // Another caller may have opened it during the wait.
    const image = engine.image.find(id) ?? this.#create(engine, id);
    if (this.#open.has(image)) throw new LogClosedError("open already");
    engine.throwIfUnusable();
    const log = new GroupLog(engine, image);
    this.#open.set(image, log);
    return log;
  }

  #create(engine: WalEngine, id: Uint8Array): LogImage {
    let groups = 0;
    for (const image of engine.image.groups.values()) if (!image.forgotten) groups++;
    if (groups >= this.#maxGroups) throw new LogTooManyGroupsError(this.#maxGroups);
    const image = engine.image.add(id);
    image.suspect = engine.image.unknownGroupsSuspect;
    return image;
  }

  #release(log: GroupLog): void {
    if (this.#open.get(log.image) !== log) return;
    this.#open.delete(log.image);
    // Nothing was ever written of it.
    if (log.image.sections === 0) log.engine.image.remove(log.image);
  }

  /** Moves live entries out of the oldest segments until the log is at most twice its live size plus a few segments. */
  async #makeSpace(engine: WalEngine): Promise<void> {
    const { image, options } = engine;
    try {
      for (;;) {
        await engine.removeSegments();
        const [oldest] = image.segments;
        if (oldest === undefined || image.segments.length <= slackSegments || engine.failure !== undefined) return;
        let used = 0;
        let largest = options.segmentBytes;
        for (const segment of image.segments) {
          used += segment.usedBytes;
          largest = Math.max(largest, segment.usedBytes);
        }
        let live = 0;
        for (const group of image.groups.values()) live += group.liveBytes;
        if (used <= 2 * live + slackSegments * largest) return;
        for (const group of [...image.groups.values()]) await this.#moveOut(engine, group, oldest);
        if (oldest.pins > 0) return;
      }
    } catch (error) {
      // On a full or failed disk the segments stay for now; the next one that is begun tries again.
      options.logger.warn("failed to move entries out of the oldest segment", { error });
    }
  }

  async #moveOut(engine: WalEngine, group: LogImage, oldest: unknown): Promise<void> {
    const extents = group.extents.filter((extent) => extent.segment === oldest);
    if (extents.length === 0) return;
    const open = this.#open.get(group);
    const log = open ?? new GroupLog(engine, group);
    const move = async (): Promise<void> => {
      for (const { first, end } of extents) await log.moveOut(first, end);
    };
    const moving = move().finally(() => {
      this.#moved.delete(group);
      if (open === undefined) log.detach();
    });
    if (open === undefined) this.#moved.set(group, moving.catch(ignore("it is awaited below")));
    await moving;
  }
}

function checkGroupId(groupId: Uint8Array): Uint8Array {
  if (groupId.length < 1 || groupId.length > maxGroupIdBytes)
    throw new InvalidValueError("groupId", groupId, `1 to ${maxGroupIdBytes} bytes`);
  return groupId.slice();
}
