import type { Clock, LogBase, MachineSnapshot } from "@revoada/fabric";
import { ignore, Notifier } from "@revoada/utils";
import { RaftBadSnapshotError, RaftStoppedError } from "../errors.ts";
import { SnapshotFile, type SnapshotPlace } from "./snapshot-files.ts";

/** Dependencies of {@link SnapshotLibrary}. */
export interface LibraryDependencies extends SnapshotPlace {
  readonly clock: Clock;
  readonly limits: {
    readonly snapshotChunkBytes: number;
    readonly snapshotKeepMs: number;
    readonly snapshotViewMs: number;
  };
  /** Returns a unique snapshot id. */
  newId(): string;
  takeSnapshot(): Promise<MachineSnapshot>;
  baseOf(position: LogBase): LogBase;
  /** True if the log continues from `index`. */
  reaches(index: number): boolean;
}

/**
 * A snapshot that is written to a file and streamed from there to followers, concurrently. The machine's view is
 * released when the file is complete, however slow the followers are.
 */
export class OutgoingSnapshot {
  readonly id: string;
  readonly file: SnapshotFile;
  /** Resolves once the file is whole. */
  readonly written: Promise<void>;
  failure: unknown;
  users = 0;
  usedMs: number;
  readonly #growth = new Notifier();

  constructor(id: string, file: SnapshotFile, nowMs: number, fill: (grown: () => void) => Promise<void>) {
    this.id = id;
    this.file = file;
    this.usedMs = nowMs;
    this.written = fill(() => this.#growth.notify()).then(
      () => this.#growth.notify(),
      (error: unknown) => {
        this.failure = error;
        this.#growth.notify();
        throw error;
      },
    );
    // Users of the file check `failure`.
    this.written.catch(ignore("its readers get the error"));
  }

  get whole(): boolean {
    return this.file.digest !== undefined;
  }

  /** Resolves when the file grows, completes or fails. */
  async grown(signal: AbortSignal): Promise<void> {
    await this.#growth.next(signal);
    signal.throwIfAborted();
  }
}

/** Keeps one snapshot that all followers share, long enough for an interrupted transfer to resume. */
export class SnapshotLibrary {
  readonly #dependencies: LibraryDependencies;
  #current: OutgoingSnapshot | undefined;
  #making: Promise<OutgoingSnapshot> | undefined;
  /** Superseded, but still being sent. */
  readonly #leaving = new Set<OutgoingSnapshot>();
  #cancelTimer: (() => void) | undefined;
  #made = 0;
  #stopped = false;

  constructor(dependencies: LibraryDependencies) {
    this.#dependencies = dependencies;
  }

  /** The lowest snapshot index after which a follower may still need the log. */
  get pinnedIndex(): number {
    return Math.min(Infinity, ...[this.#current, ...this.#leaving].map((each) => each?.file.base.index ?? Infinity));
  }

  /** Returns a reference-counted snapshot. Call {@link release} when done. */
  async acquire(): Promise<OutgoingSnapshot> {
    const known = this.#current;
    const useful =
      known !== undefined && known.failure === undefined && this.#dependencies.reaches(known.file.base.index);
    const found = useful ? known : await this.take();
    found.users += 1;
    return found;
  }

  release(snapshot: OutgoingSnapshot): void {
    snapshot.users -= 1;
    snapshot.usedMs = this.#dependencies.clock.monotonicMs();
    if (this.#leaving.has(snapshot) && snapshot.users === 0) void this.#drop(snapshot);
    else this.#watch();
  }

  /** Replaces the current snapshot. Concurrent callers share the new one. */
  take(): Promise<OutgoingSnapshot> {
    this.#making ??= this.#make().finally(() => {
      this.#making = undefined;
    });
    return this.#making;
  }

  async #make(): Promise<OutgoingSnapshot> {
    const { clock, limits } = this.#dependencies;
    if (this.#stopped) throw new RaftStoppedError(undefined);
    const view = await this.#dependencies.takeSnapshot();
    try {
      const base = this.#dependencies.baseOf(view.position);
      this.#made += 1;
      const file = await SnapshotFile.create(
        this.#dependencies,
        `outgoing-${this.#made}`,
        base,
        limits.snapshotChunkBytes,
      );
      const made = new OutgoingSnapshot(this.#dependencies.newId(), file, clock.monotonicMs(), (grown) =>
        this.#fill(file, view, grown),
      );
      if (this.#current !== undefined) this.#retire(this.#current);
      this.#current = made;
      made.written.catch(() => this.#retire(made));
      this.#watch();
      return made;
    } catch (error) {
      view.dispose();
      throw error;
    }
  }

  async #fill(file: SnapshotFile, view: MachineSnapshot, grown: () => void): Promise<void> {
    const { clock, limits } = this.#dependencies;
    const untilMs = clock.monotonicMs() + limits.snapshotViewMs;
    try {
      await file.fill(view.chunks(), clock, () => {
        grown();
        if (this.#stopped) throw new RaftStoppedError(undefined);
        if (clock.monotonicMs() > untilMs)
          throw new RaftBadSnapshotError(`the machine was not read within ${limits.snapshotViewMs} ms`);
      });
      await file.finish();
    } finally {
      view.dispose();
    }
  }

  #retire(snapshot: OutgoingSnapshot): void {
    if (this.#current === snapshot) this.#current = undefined;
    if (snapshot.users > 0) this.#leaving.add(snapshot);
    else void this.#drop(snapshot);
  }

  /** Discards a snapshot. A promoted file stays. */
  async #drop(snapshot: OutgoingSnapshot): Promise<void> {
    this.#leaving.delete(snapshot);
    if (this.#current === snapshot) this.#current = undefined;
    await snapshot.written.catch(ignore("its readers get the error"));
    const { file } = snapshot;
    // Otherwise it is deleted at the next start.
    await (file.path.endsWith(".snap") ? file.close() : file.discard()).catch(
      ignore("the next start deletes the file"),
    );
  }

  /** Removes the file that was unused for longest. */
  #watch(): void {
    const { clock, limits } = this.#dependencies;
    if (this.#cancelTimer !== undefined || this.#stopped) return;
    this.#cancelTimer = clock.schedule(limits.snapshotKeepMs, () => {
      this.#cancelTimer = undefined;
      const current = this.#current;
      if (current === undefined) return;
      const idleMs = clock.monotonicMs() - current.usedMs;
      if (current.users === 0 && idleMs >= limits.snapshotKeepMs) this.#retire(current);
      else this.#watch();
    });
  }

  /** Discards all snapshots. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancelTimer?.();
    const all = [...this.#leaving, ...(this.#current === undefined ? [] : [this.#current])];
    await Promise.all(all.map((each) => this.#drop(each)));
  }
}
