import { ignore, Mutex, pacedChunks, TaskFailures } from "@revoada/utils";
import type { Effect } from "../core/types.ts";
import type { LogBase, LogStore, NodeId, PeerContext, Random } from "@revoada/fabric";
import { RaftBadFrameError } from "../errors.ts";
import type { MachineRunner } from "./machine-runner.ts";
import { bytesPerTurn, readSnapshot, removeOldSnapshots, removeUnfinished } from "./snapshot-files.ts";
import { SnapshotLibrary } from "./snapshot-library.ts";
import { type ReceivedSnapshot, type ReceiverDependencies, SnapshotReceiver } from "./snapshot-receiver.ts";
import { type SenderDependencies, SnapshotSender } from "./snapshot-sender.ts";

/** Dependencies of {@link Snapshots}. */
export interface SnapshotDependencies extends SenderDependencies, Omit<ReceiverDependencies, "offer"> {
  readonly random: Random;
  /** The base at `index` as the log knows it; undefined if that is out of reach. */
  baseAt(index: number): LogBase | undefined;
  /** The first index that the log holds, or would hold. */
  firstIndex(): number;
  /** The open log; undefined while it is corrupt or has failed. */
  soundStore(): LogStore | undefined;
  durableIndex(): number;
  /** Compacts the log up to `base`, ordered with its writes. */
  compact(base: LogBase): Promise<void>;
  /** Resets the log to `base`, ordered with its writes. */
  reset(base: LogBase): Promise<void>;
  machineFailed(what: string, error: unknown): void;
}

/** Takes, sends, receives and installs snapshots, off the path that commits take. */
export class Snapshots<Command, Result> {
  readonly #dependencies: SnapshotDependencies;
  readonly #runner: MachineRunner<Command, Result>;
  readonly #library: SnapshotLibrary;
  readonly #sender: SnapshotSender;
  readonly #receiver: SnapshotReceiver;
  /** Received and verified; the core decides whether it is installed. */
  #offered: ReceivedSnapshot | undefined;
  #installing: Promise<void> | undefined;
  readonly #saveFailures: TaskFailures;
  #saving: Promise<void> | undefined;
  readonly #trimMutex = new Mutex();
  #lastSave = { atMs: Number.NEGATIVE_INFINITY, index: 0 };
  #cancelDelayedSave: (() => void) | undefined;
  #opened = false;
  #stopped = false;
  #released: Promise<void> = Promise.resolve();

  constructor(dependencies: SnapshotDependencies, runner: MachineRunner<Command, Result>) {
    this.#dependencies = dependencies;
    this.#runner = runner;
    this.#saveFailures = new TaskFailures("failed to save a snapshot", { ...dependencies, expectedLevel: "warn" });
    this.#library = new SnapshotLibrary({
      ...dependencies,
      newId: () => dependencies.random.bytes(16).toHex(),
      takeSnapshot: () => runner.exclusive(() => runner.machine.snapshot()),
      baseOf: (position) => this.#baseOf(position),
      reaches: (index) => index + 1 >= dependencies.firstIndex(),
    });
    this.#sender = new SnapshotSender(dependencies, this.#library);
    this.#receiver = new SnapshotReceiver({ ...dependencies, offer: (received) => this.#offer(received) });
  }

  /** Deletes unfinished files of an earlier process. Must be called first. Idempotent. */
  async open(): Promise<void> {
    if (this.#opened) return;
    await removeUnfinished(this.#dependencies);
    this.#opened = true;
  }

  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#saveFailures.clear();
    this.#cancelDelayedSave?.();
    this.#sender.stop();
    const running = [this.#installing, this.#saving, this.#trimMutex.idle()];
    this.#released = Promise.all([this.#library.stop(), this.#receiver.stop(), ...running]).then(
      () => undefined,
      ignore("each part has reported its own failure"),
    );
  }

  /** After `stop`, resolves once all resources are released. */
  idle(): Promise<void> {
    return this.#released;
  }

  /** Makes the applied state durable and compacts the log. */
  save(): void {
    const { clock, limits } = this.#dependencies;
    const delayMs = this.#lastSave.atMs + (limits.minSnapshotIntervalMs ?? 0) - clock.monotonicMs();
    this.#cancelDelayedSave?.();
    if (delayMs <= 0) this.#saving = this.#save(Number.POSITIVE_INFINITY);
    else {
      this.#cancelDelayedSave = clock.schedule(delayMs, () => {
        this.#saving = this.#save(this.#lastSave.index);
      });
    }
  }

  async #save(keepAfterIndex: number): Promise<void> {
    const { clock, metrics } = this.#dependencies;
    try {
      const index = this.#runner.machine.durable ? await this.#flushMachine() : await this.#saveFile();
      this.#lastSave = { atMs: clock.monotonicMs(), index };
      const base = this.#dependencies.baseAt(Math.min(keepAfterIndex, this.#compactableIndex(index)));
      if (base !== undefined) await this.#dependencies.compact(base);
      if (!this.#runner.machine.durable) await removeOldSnapshots(this.#dependencies, this.#dependencies.firstIndex());
      metrics.count("revoada_raft_snapshots_total", 1, { kind: "saved" });
      this.#saveFailures.clear();
      this.#dependencies.dispatch(base === undefined ? { type: "snapshot-saved" } : { type: "snapshot-saved", base });
    } catch (error) {
      // The log merely grows until the next attempt.
      if (!this.#stopped) this.#saveFailures.record(error);
      this.#dependencies.dispatch({ type: "snapshot-saved" });
    }
  }

  /** See `Consensus.trimLog`. */
  trim(keepBytes: number): Promise<void> {
    return this.#trimMutex.run(() => this.#trim(keepBytes));
  }

  async #trim(keepBytes: number): Promise<void> {
    const { machine } = this.#runner;
    const point = this.#dependencies.soundStore()?.trimPoint?.(keepBytes);
    if (point === undefined || !machine.durable) return;
    const index = Math.min(point, machine.position().index, keepBytes === 0 ? Infinity : this.#library.pinnedIndex);
    const flushedIndex = machine.flushedIndex();
    // First what needs no flush, because the flush may need that room.
    await this.#dropThrough(Math.min(index, flushedIndex));
    if (flushedIndex < index && !this.#stopped) await this.#dropThrough(Math.min(index, await this.#flushMachine()));
  }

  /** Bypasses the write queue, whose first write may wait for this room. No queued write changes entries that are both applied and durable. */
  async #dropThrough(index: number): Promise<void> {
    const store = this.#dependencies.soundStore();
    if (store === undefined || this.#stopped || this.#installing !== undefined) return;
    const base = this.#dependencies.baseAt(Math.min(index, this.#dependencies.durableIndex()));
    if (base === undefined || base.index < this.#dependencies.firstIndex()) return;
    await store.compact(base);
    if (store === this.#dependencies.soundStore()) this.#dependencies.dispatch({ type: "log-trimmed", base });
  }

  /** Keeps the entries after a snapshot that is being sent, within bounds: its receiver needs them next. */
  #compactableIndex(index: number): number {
    const { trailingEntries, maxHeldEntries } = this.#dependencies.limits;
    const trailing = Math.max(0, index - trailingEntries);
    const held = this.#library.pinnedIndex;
    return index - held > maxHeldEntries ? trailing : Math.min(trailing, held);
  }

  /** The flush begins when the machine is free, but applying does not wait for its end: `flushedIndex` says what it covers. */
  async #flushMachine(): Promise<number> {
    const { machine } = this.#runner;
    const { flushed } = await this.#runner.exclusive(() => Promise.resolve({ flushed: machine.flush() }));
    await flushed;
    return Math.min(machine.flushedIndex(), machine.position().index);
  }

  /** The file is durable, then its name, and only then may the log be cut. */
  async #saveFile(): Promise<number> {
    const snapshot = await this.#library.take();
    snapshot.users += 1;
    try {
      await snapshot.written;
      await snapshot.file.promote();
      return snapshot.file.base.index;
    } finally {
      this.#library.release(snapshot);
    }
  }

  /** A machine knows no configuration before the first change of one; the log does. */
  #baseOf(position: LogBase): LogBase {
    const configuration = position.configuration ?? this.#dependencies.baseAt(position.index)?.configuration;
    const { index, term } = position;
    return configuration === undefined ? { index, term } : { index, term, configuration };
  }

  /** Streams the machine's state to a follower that the log cannot serve any more. */
  send(effect: Extract<Effect, { readonly type: "snapshot-send" }>): Promise<void> {
    return this.#sender.send(effect);
  }

  cancel(to: NodeId): void {
    this.#sender.cancel(to);
  }

  /** Takes one step of a transfer to this replica. */
  receive(payload: Uint8Array, context: PeerContext): Promise<Uint8Array> {
    return this.#receiver.receive(payload, context);
  }

  /** Called when the leader or term changes. */
  onLeader(leader: NodeId | undefined, term: number): void {
    this.#receiver.onLeader(leader, term);
  }

  #offer(received: ReceivedSnapshot): boolean {
    const { from, fromStore, term, file } = received;
    this.#offered = received;
    this.#dependencies.dispatch({ type: "snapshot-received", from, fromStore, term, base: file.base });
    // The core decides synchronously.
    const taken = this.#installing !== undefined;
    if (!taken) this.#offered = undefined;
    return taken;
  }

  /** Installs what was received: machine, then file, then log; a crash in between is completed at start, or has changed nothing. */
  async install(base: LogBase): Promise<void> {
    const received = this.#offered;
    if (received === undefined) throw new RaftBadFrameError("there is no received snapshot to install");
    let success = false;
    const installing = this.#install(received, base);
    this.#installing = installing;
    try {
      await installing;
      success = true;
      this.#dependencies.logger.info("installed a snapshot", { index: base.index });
      this.#dependencies.metrics.count("revoada_raft_snapshots_total", 1, { kind: "installed" });
    } catch (error) {
      this.#dependencies.logger.error("failed to install a snapshot", { index: base.index, error });
    }
    this.#installing = undefined;
    this.#offered = undefined;
    this.#receiver.settle(success);
    this.#dependencies.dispatch({ type: "snapshot-installed", base, success });
  }

  async #install({ file }: ReceivedSnapshot, base: LogBase): Promise<void> {
    await file.close();
    try {
      await this.#runner.exclusive(async () => {
        await this.#restore(file.path, base);
        if (!this.#runner.machine.durable) await this.#promote(() => file.promote());
        await this.#dependencies.reset(base);
      });
    } finally {
      await this.#tidy(file.path, this.#runner.machine.durable);
    }
  }

  /** A failed restore that moved the machine's position stops the replica. */
  async #restore(path: string, base: LogBase): Promise<void> {
    const { machine } = this.#runner;
    const before = machine.position();
    try {
      await machine.restore(base, this.#reading(path));
    } catch (error) {
      const { index, term } = machine.position();
      if (index !== before.index || term !== before.term) this.#dependencies.machineFailed("restore a snapshot", error);
      throw error;
    }
  }

  async *#reading(path: string): AsyncGenerator<Uint8Array> {
    for await (const chunk of pacedChunks(
      readSnapshot(this.#dependencies, path),
      this.#dependencies.clock,
      bytesPerTurn,
    )) {
      yield chunk;
      this.#receiver.restored(chunk.length);
    }
  }

  /** If the file cannot be promoted, a restart would lose the restored state, so the replica stops. */
  async #promote(promote: () => Promise<string>): Promise<void> {
    try {
      await promote();
    } catch (error) {
      this.#dependencies.machineFailed("keep its snapshot", error);
      throw error;
    }
  }

  async #tidy(path: string, durable: boolean): Promise<void> {
    const { disk, logger } = this.#dependencies;
    try {
      if (path.endsWith(".tmp")) await disk.remove(path);
      if (!durable) await removeOldSnapshots(this.#dependencies, this.#dependencies.firstIndex());
    } catch (error) {
      logger.warn("failed to remove a snapshot file", { error });
    }
  }
}
