import type { Monitor } from "../workloads/monitor.ts";

/** The content of a volume is the number of its last write. Each write knows the one before; 0 is the empty volume. */
export type Content = number;

/** Monotonic clocks drift by up to 2 % each way. */
const driftFactor = 1.05;

/** All writes that programs have made to the volume. Checks each step back. */
export class History {
  /** How often the volume went on without its last writes. */
  losses = 0;
  /** The time span of the writes that were lost last. */
  lostMs = 0;
  rollbacks = 0;
  /** A restore of the catalog may bring back any earlier primary. */
  isExcused = false;
  readonly #monitor: Pick<Monitor, "fail">;
  readonly #writes = [{ previous: 0, atMs: 0 }];
  /** What the volume has, unless a failover has lost some of it. */
  #head: Content = 0;
  #latest: Content = 0;
  /** The most that the failovers since the last loss were allowed to lose. */
  #allowedMs = 0;
  /** When an operator last gave up a primary. The stated loss does not cover what that writes afterwards. */
  #consentAtMs = Infinity;
  /** What the last rollback has brought back. */
  #floor: Content = 0;
  /** What the volume had before each rollback. */
  readonly #rolledBack: Content[] = [];
  /** The most that a controller has stated since the last loss. */
  #statedMs: number | undefined;

  constructor(monitor: Pick<Monitor, "fail">) {
    this.#monitor = monitor;
  }

  /** The last write that counts. */
  get latest(): Content {
    return this.#latest;
  }

  /** A failover under this `maxLoss`. */
  allow(maxLossMs: number): void {
    this.#allowedMs = Math.max(this.#allowedMs, maxLossMs);
  }

  /** A failover that an operator has asked for. */
  consent(atMs: number): void {
    this.#allowedMs = Infinity;
    this.#consentAtMs = atMs;
  }

  state(lostMs: number): void {
    this.#statedMs = Math.max(this.#statedMs ?? 0, lostMs);
  }

  /** True if `whole` has all writes of `part`. */
  includes(whole: Content, part: Content): boolean {
    let at = whole;
    while (at > part) at = this.#writes[at]?.previous ?? 0;
    return at === part;
  }

  write(onto: Content, atMs: number): Content {
    this.#goOnFrom(onto);
    this.#latest = this.writeAside(onto, atMs);
    this.#head = this.#latest;
    return this.#latest;
  }

  /** A write of a program that has been replaced. The volume must never go on with it. */
  writeAside(onto: Content, atMs: number): Content {
    return this.#writes.push({ previous: onto, atMs }) - 1;
  }

  /** A committed rollback. Its undo point must have all writes. */
  rollBack(undo: Content, to: Content): void {
    this.#goOnFrom(undo);
    this.#rolledBack.push(undo);
    this.#head = to;
    this.#floor = to;
    this.rollbacks += 1;
  }

  /** True for writes that a rollback has given up on purpose. */
  wasRolledBack(content: Content): boolean {
    return this.#rolledBack.some((undo) => this.includes(undo, content));
  }

  #goOnFrom(content: Content): void {
    if (this.isExcused) this.#floor = 0;
    else if (content !== this.#head) this.#checkLoss(content);
  }

  #checkLoss(kept: Content): void {
    if (!this.includes(kept, this.#floor) || (!this.includes(this.#head, kept) && this.wasRolledBack(kept)))
      return this.#monitor.fail("rollback", `write ${kept} is back after a rollback to write ${this.#floor}`);
    if (!this.includes(this.#head, kept))
      return this.#monitor.fail("prefix", `write ${kept} is back, although the volume had gone on without it`);
    let first = this.#writes[this.#head];
    while (first !== undefined && first.previous !== kept) first = this.#writes[first.previous];
    const lostMs = Math.round(Math.min(this.#writes[this.#head]?.atMs ?? 0, this.#consentAtMs) - (first?.atMs ?? 0));
    if (this.#allowedMs === 0 || lostMs > driftFactor * this.#allowedMs)
      this.#monitor.fail("bounded-loss", `${lostMs} ms of writes were lost, and maxLoss is ${this.#allowedMs} ms`);
    if (this.#statedMs === undefined || lostMs > driftFactor * this.#statedMs)
      this.#monitor.fail("stated-loss", `${lostMs} ms of writes were lost, and the pod was told ${this.#statedMs}`);
    this.#statedMs = undefined;
    this.#allowedMs = 0;
    this.#consentAtMs = Infinity;
    this.losses += 1;
    this.lostMs = lostMs;
  }
}
