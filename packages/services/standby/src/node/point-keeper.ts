import { isDeepStrictEqual } from "node:util";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { lastNumberOf, nextLedger } from "../core/history.ts";
import type { HistoryReport, KeptPoint, PointCause } from "../core/points.ts";
import type { VolumeRecord } from "../core/record.ts";
import type { PoolState } from "../core/report.ts";
import { lastToGo } from "../core/retention.ts";
import { isPinned } from "../core/rollback.ts";
import { historyLimitFor } from "../core/space.ts";
import { BackgroundTask } from "./background-task.ts";
import { sizeOfClaim } from "./pool-limit.ts";
import type { RoleContext } from "./role.ts";

/** What the points need of the role that keeps them. */
export interface PointOwner {
  /** Makes the room that the role needs. Resolves with why it cannot. */
  lackOfRoom(): Promise<string | undefined>;
  /** Undefined until the files have been measured. */
  fileBytes(): number | undefined;
  /** True if other things than points take the room, so that giving them up would not help. */
  arePointsBlameless?(): Promise<boolean>;
  /** Deletes the snapshots that nothing needs. The caller has the store exclusively. */
  prune(): Promise<void>;
}

/** For a node that has no role yet, and so has given nothing up. */
export function historyReportOf(record: VolumeRecord | undefined, state: PoolState | undefined): HistoryReport {
  const { points = [], lastNumber = 0 } = state?.ledger ?? {};
  const recorded = record === undefined ? lastNumber : lastNumberOf(record);
  const known = [...points, ...(record?.history ?? [])];
  return {
    kept: state?.snapshots.filter((name) => known.some(({ snapshot }) => snapshot === name)) ?? [],
    recorded,
    unrecorded: points.filter(({ number }) => number > recorded),
    givenUp: [],
  };
}

/** Says which snapshots a pool keeps for the history, and gives points up when their room is needed. */
export class PointKeeper {
  readonly #context: RoleContext;
  readonly #owner: PointOwner;
  readonly #making: BackgroundTask;
  /** Not stored, so a restart or a new role tries again. */
  #givenUp: readonly number[] = [];
  #whyGivenUp: string | undefined;

  constructor(context: RoleContext, owner: PointOwner) {
    this.#context = context;
    this.#owner = owner;
    this.#making = new BackgroundTask("cannot make room in the pool of a standby volume", context, () =>
      this.#makeRoom(),
    );
  }

  /** The points that it keeps or has yet to fetch, the oldest first. */
  get wanted(): readonly KeptPoint[] {
    const { record, store } = this.#context;
    return nextLedger(record(), store.state.ledger).points.filter(({ number }) => !this.#givenUp.includes(number));
  }

  get snapshots(): readonly string[] {
    return this.wanted.map(({ snapshot }) => snapshot);
  }

  /** True if points may hold old blocks. A rewrite of the files then doubles their size. */
  get holdsBlocks(): boolean {
    return this.snapshots.some((name) => this.#context.store.state.snapshots.includes(name));
  }

  /** The largest size that the files had at a point. */
  get largestBytes(): number {
    return Math.max(0, ...this.wanted.map(({ fileBytes = sizeOfClaim(this.#context) }) => fileBytes));
  }

  report(): HistoryReport {
    const { record, store } = this.#context;
    const report = historyReportOf(record(), store.state);
    const { snapshots } = this;
    const kept = report.kept.filter((name) => snapshots.includes(name));
    return { ...report, kept, givenUp: this.#givenUp, whyGivenUp: this.#whyGivenUp };
  }

  /** Brings the ledger up to the record. The caller has the store exclusively. */
  async save(): Promise<void> {
    const { record, store, node } = this.#context;
    const ledger = nextLedger(record(), store.state.ledger);
    this.#givenUp = this.#givenUp.filter((given) => ledger.points.some(({ number }) => number === given));
    if (ledger.lastNumber === 0 || isDeepStrictEqual(ledger, store.state.ledger)) return;
    await store.update({ ledger });
    // A standby may have had the snapshot of a new point all along, and then fetches nothing.
    node.tellController(record().id);
  }

  /** Gives a snapshot of the primary the next number. The caller has the store exclusively. */
  async add(snapshot: string, { reason, note }: PointCause, atMs: number): Promise<KeptPoint> {
    const { record, store, node } = this.#context;
    const { lastNumber, points } = nextLedger(record(), store.state.ledger);
    const fileBytes = this.#owner.fileBytes() ?? (await store.pool.space()).usedBytes;
    const place = { number: lastNumber + 1, atMs: Math.floor(atMs), snapshot, fileBytes, holders: undefined };
    const point = { ...place, reason, note };
    await store.update({ ledger: { lastNumber: point.number, points: [...points, point] } });
    node.tellController(record().id);
    return point;
  }

  /** `why` follows the name of the node. */
  giveUp({ number, snapshot }: KeptPoint, why: string): void {
    const { record, store, node } = this.#context;
    this.#givenUp = [...this.#givenUp, number];
    this.#whyGivenUp = why;
    if (!this.snapshots.includes(snapshot))
      store.interrupt(snapshot, new VolumeError("VOLUME_BUSY", `point ${number} has given way`));
    node.logger.warn("gave up a point of a history", { volume: record().id, point: number, reason: why });
    node.tellController(record().id);
  }

  mayGiveWay({ sparesLast }: { readonly sparesLast: boolean }): boolean {
    return this.#next(sparesLast) !== undefined;
  }

  /** Gives up the next point for lack of room, and leaves its deletion to the caller. False if none may go. */
  giveWay(lack: string, { sparesLast }: { readonly sparesLast: boolean }): boolean {
    const point = this.#next(sparesLast);
    if (point !== undefined) this.giveUp(point, `lacks room: ${lack}`);
    return point !== undefined;
  }

  /** The caller has the store exclusively. */
  prune(): Promise<void> {
    return this.#owner.prune();
  }

  /** After room was gained. */
  wantAllAgain(): void {
    this.#givenUp = [];
  }

  /** Deletes points until the pool has the room that its role wants, and is within the limits of a history. It never rejects. */
  makeRoom(): Promise<void> {
    return this.#making.run();
  }

  #next(sparesLast: boolean): KeptPoint | undefined {
    const record = this.#context.record();
    const wanted = this.wanted.filter((point) => !isPinned(record, point));
    const last = lastToGo(record, this.wanted).filter((point) => wanted.includes(point));
    return wanted.find((point) => !last.includes(point)) ?? (sparesLast ? undefined : last[0]);
  }

  /** Why a point must go. Undefined if none must, or may. */
  async #pressure(): Promise<string | undefined> {
    const { store } = this.#context;
    if (this.wanted.length === 0) return undefined;
    const obstacle = await this.#owner.lackOfRoom();
    if (!this.mayGiveWay({ sparesLast: true })) return undefined;
    const space = await store.pool.space();
    const limitBytes = historyLimitFor(space, {
      // Deleting files must not end the points that would bring them back.
      fileBytes: Math.max(this.#owner.fileBytes() ?? space.usedBytes, this.largestBytes),
      sizeBytes: sizeOfClaim(this.#context),
      setAsideCount: store.contents.setAside.length,
    });
    const lack = obstacle ?? (space.usedBytes > limitBytes ? "the points outgrow their share of the disk" : undefined);
    return lack === undefined || (await this.#owner.arePointsBlameless?.()) === true ? undefined : lack;
  }

  async #makeRoom(): Promise<void> {
    const { store, signal } = this.#context;
    while ((await this.#pressure()) !== undefined) {
      // What was deleted may not be free yet.
      await store.pool.reclaim();
      const lack = await this.#pressure();
      if (lack === undefined) return;
      await store.exclusively(async () => {
        signal.throwIfAborted();
        this.giveWay(lack, { sparesLast: true });
        await this.#owner.prune();
      });
    }
  }
}
