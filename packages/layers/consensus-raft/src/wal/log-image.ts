import type { HardState, LogBase, LogIndex, Term } from "@revoada/fabric";
import { Extent } from "./extent.ts";
import { encodeGroupDefinition } from "./format.ts";
import type { Segment } from "./segment.ts";
import { TermRuns } from "./terms.ts";

/** The durable state of one group's log. Recovery and completed flushes update it. */
export class LogImage {
  /** The group's number in records, or 0 in a single-group log. */
  readonly number: number;
  readonly id: Uint8Array;
  base: LogBase = { index: 0 as LogIndex, term: 0 as Term };
  hardState: HardState = { term: 0 as Term, commitIndex: 0 as LogIndex };
  suspect = false;
  /** Number of sections written for this group. */
  sections = 0;
  /** The group was deleted. Only this tombstone remains. */
  forgotten = false;
  terms: TermRuns = new TermRuns(0, 0);
  /** Indexes of the entries that are configurations, ascending. */
  configurations: number[] = [];
  /** By ascending index. */
  readonly #extents: Extent[] = [];

  constructor(number: number = 0, id: Uint8Array = new Uint8Array(0)) {
    this.number = number;
    this.id = id;
  }

  get lastIndex(): LogIndex {
    return this.terms.last as LogIndex;
  }

  get extents(): readonly Extent[] {
    return this.#extents;
  }

  /** False if entries behind the base are missing. */
  get isComplete(): boolean {
    if (this.terms.first > this.base.index + 1) return false;
    let next = this.base.index + 1;
    for (const extent of this.#extents) {
      if (extent.first > next) return false;
      next = extent.end;
    }
    return next === this.terms.last + 1 || this.terms.last <= this.base.index;
  }

  /** Approximate size of the live entries. */
  get liveBytes(): number {
    let total = 0;
    for (const extent of this.#extents) total += extent.liveBytes;
    return total;
  }

  /** The last index of the newest segment that at least `keepBytes` of entries follow. Only whole segments are deleted. */
  trimPoint(keepBytes: number): LogIndex | undefined {
    const newest = this.#extents.at(-1)?.segment;
    let keptBytes = 0;
    for (const extent of this.#extents.toReversed()) {
      if (keptBytes >= keepBytes && extent.segment !== newest) return (extent.end - 1) as LogIndex;
      keptBytes += extent.liveBytes;
    }
    return undefined;
  }

  appendEntry(index: number, term: number, segment: Segment, offset: number, bytes: number): void {
    let extent = this.#extents.at(-1);
    if (extent === undefined || extent.segment !== segment || extent.end !== index) {
      extent = new Extent(segment, index);
      this.#extents.push(extent);
    }
    extent.push(offset, bytes);
    this.terms.push(term);
  }

  /** Marks an entry as a configuration. */
  noteConfiguration(index: number): void {
    if ((this.configurations.at(-1) ?? 0) < index) this.configurations.push(index);
    else if (!this.configurations.includes(index)) {
      this.configurations.push(index);
      this.configurations.sort((one, other) => one - other);
    }
  }

  /** Records an entry's new location. Entries move in index order. */
  moveEntry(index: number, segment: Segment, offset: number, bytes: number): void {
    let at = this.#extents.findIndex((extent) => extent.end > index);
    if (at < 0) at = this.#extents.length;
    const before = this.#extents[at - 1];
    const holder = this.#extents[at];
    if (holder !== undefined && holder.first <= index) {
      holder.dropBelow(index + 1);
      if (holder.count === 0) {
        holder.release();
        this.#extents.splice(at, 1);
      }
    }
    if (before !== undefined && before.segment === segment && before.end === index) before.push(offset, bytes);
    else {
      const moved = new Extent(segment, index);
      moved.push(offset, bytes);
      this.#extents.splice(at, 0, moved);
    }
  }

  truncate(from: number): void {
    this.terms.truncate(from);
    while ((this.configurations.at(-1) ?? 0) >= from) this.configurations.pop();
    for (let last = this.#extents.at(-1); last !== undefined; last = this.#extents.at(-1)) {
      last.truncate(from);
      if (last.count > 0) return;
      this.#extents.pop();
      last.release();
    }
  }

  compact(base: LogBase): void {
    this.base = base;
    this.terms.dropThrough(base.index, base.term);
    if ((this.configurations[0] ?? Infinity) <= base.index)
      this.configurations = this.configurations.filter((index) => index > base.index);
    let dead = 0;
    for (const extent of this.#extents) {
      if (extent.end > base.index + 1) break;
      extent.release();
      dead++;
    }
    this.#extents.splice(0, dead);
    this.#extents[0]?.dropBelow(base.index + 1);
  }

  reset(base: LogBase): void {
    this.base = base;
    this.terms.clear(base.index, base.term);
    this.configurations = [];
    for (const extent of this.#extents.splice(0)) extent.release();
  }

  forget(): void {
    this.reset({ index: 0 as LogIndex, term: 0 as Term });
    this.hardState = { term: 0 as Term, commitIndex: 0 as LogIndex };
    this.suspect = false;
    this.forgotten = true;
  }

  /** The segment and offset of an entry. */
  locate(index: number): Extent | undefined {
    for (let at = this.#extents.length - 1; at >= 0; at--) {
      const extent = this.#extents[at] as Extent;
      if (index >= extent.first) return index < extent.end ? extent : undefined;
    }
    return undefined;
  }

  /** The body of the group's summary record. */
  definition(): Uint8Array {
    const { last, termBefore } = this.terms;
    return encodeGroupDefinition({ id: this.id, last, termBefore, runs: this.terms.runs() });
  }
}

/** The durable state of a whole log. */
export class WalImage {
  readonly shared: boolean;
  /** In the order of the log; the last one is written to. */
  segments: Segment[] = [];
  readonly groups: Map<number, LogImage> = new Map();
  /** Corruption may have erased entire groups, so unknown groups are suspect. */
  unknownGroupsSuspect = false;
  readonly #byId: Map<string, LogImage> = new Map();
  #nextNumber = 1;

  constructor(shared: boolean) {
    this.shared = shared;
    if (!shared) this.groups.set(0, new LogImage());
  }

  /** The only group of a log that is not shared. */
  get only(): LogImage {
    return this.groups.get(0) as LogImage;
  }

  find(id: Uint8Array): LogImage | undefined {
    return this.#byId.get(keyOf(id));
  }

  /** Adds a group. Its number is never reused. */
  add(id: Uint8Array, number: number = this.#nextNumber): LogImage {
    const image = new LogImage(number, id);
    this.groups.set(number, image);
    this.#byId.set(keyOf(id), image);
    this.#nextNumber = Math.max(this.#nextNumber, number + 1);
    return image;
  }

  remove(image: LogImage): void {
    this.groups.delete(image.number);
    this.#byId.delete(keyOf(image.id));
  }

  /** Groups that have something in the log, forgotten ones too. */
  *written(): Generator<LogImage> {
    for (const image of this.groups.values()) if (!this.shared || image.sections > 0) yield image;
  }

  /** Number of oldest segments that no group needs; never includes the last one. */
  droppableSegments(): number {
    let count = 0;
    while (count < this.segments.length - 1 && (this.segments[count] as Segment).pins === 0) count++;
    return count;
  }

  /** Treats unknown groups as new again once all damaged groups are repaired. */
  trustUnknownGroups(): void {
    if (this.suspects === 0) this.unknownGroupsSuspect = false;
  }

  get suspects(): number {
    let count = 0;
    for (const image of this.groups.values()) if (image.suspect) count++;
    return count;
  }
}

function keyOf(id: Uint8Array): string {
  return id.toHex();
}
