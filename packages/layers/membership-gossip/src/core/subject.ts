import type { DeathEvidence, MemberStatus, NodeId } from "@revoada/fabric";
import type { GossipRecord, Item, Page, SignedItem, Verdict } from "./items.ts";
import { idHash } from "./observers.ts";
import { tagHighOf, tagLowOf } from "./tags.ts";

/** The local view of a member, derived from heartbeats and verdicts. */
export interface Standing {
  readonly status: MemberStatus;
  readonly evidence: DeathEvidence | undefined;
  readonly sinceMs: number;
  /** The version at which it was declared dead. It stays dead until it raises its generation or incarnation. */
  readonly deadAt: Life | undefined;
  /** It has refuted its death, but this observer has not yet received two heartbeats. */
  readonly awaitingBeats: boolean;
}

/** A node's generation and incarnation. */
export interface Life {
  readonly generation: number;
  readonly incarnation: number;
}

export interface HeldVerdict {
  readonly verdict: Verdict;
  readonly item: SignedItem;
  /** The monotonic time of receipt. */
  readonly sinceMs: number;
  /** Whether it is gossiped to all members, as deaths and corroborated suspicions are. */
  readonly shared: boolean;
}

export interface HeldPage {
  readonly page: Page;
  readonly item: SignedItem;
}

export const noVerdicts: readonly HeldVerdict[] = [];
const noPages: readonly (HeldPage | undefined)[] = [];
const noKeys: ReadonlyMap<string, string> = new Map();

/** The gossip key of a node's zone. */
export const zoneKey = "zone";

/**
 * A member: its signed records, the verdicts on it, and its local status.
 *
 * This base class is immutable and represents a healthy member with only a head. {@link MutableSubject} is mutable.
 */
export class Subject {
  readonly id: NodeId;
  readonly hash: number;
  readonly record: GossipRecord;
  readonly item: SignedItem;
  /** Additional pages, indexed by number minus one. The head lists the valid versions. */
  readonly pages: readonly (HeldPage | undefined)[] = noPages;
  /** The latest verdict of each observer, all about the record's (generation, incarnation), the latest to come in last. */
  readonly verdicts: readonly HeldVerdict[] = noVerdicts;
  /** The two halves of the fingerprint of {@link items}. */
  readonly tagHigh: number;
  readonly tagLow: number;
  /** False until it has been judged for the first time. */
  readonly judged: boolean = true;
  readonly status: MemberStatus = "alive";
  readonly evidence: DeathEvidence | undefined = undefined;
  readonly deadAt: Life | undefined = undefined;
  readonly awaitingBeats: boolean = false;

  constructor(record: GossipRecord, item: SignedItem) {
    this.id = record.id;
    this.hash = idHash(record.id);
    this.record = record;
    this.item = item;
    this.tagHigh = tagHighOf(item);
    this.tagLow = tagLowOf(item);
  }

  get zone(): string {
    return this.record.keys.get(zoneKey) ?? this.keys.get(zoneKey) ?? "";
  }

  /** All keys. Until a page arrives its predecessor is used. If two pages hold a key, the newer wins. */
  get keys(): ReadonlyMap<string, string> {
    if (this.pages.length === 0) return this.record.keys;
    const held = this.pages.flatMap((each) => (each === undefined ? [] : [each.page]));
    const keys = new Map<string, string>();
    for (const page of held.toSorted((left, right) => left.version - right.version))
      for (const [key, value] of page.keys) keys.set(key, value);
    for (const [key, value] of this.record.keys) keys.set(key, value);
    return keys.size === 0 ? noKeys : keys;
  }

  /** The verdict of one observer. */
  verdictOf(observer: NodeId): HeldVerdict | undefined {
    for (const held of this.verdicts) if (held.verdict.observer === observer) return held;
    return undefined;
  }

  /** True if the page is the one that the head names. */
  #isCurrent(held: HeldPage | undefined): held is HeldPage {
    return held !== undefined && this.record.pages[held.page.number - 1] === held.page.version;
  }

  /** The pages that the head names and that are here, the latest changed first. */
  currentPages(): readonly HeldPage[] {
    return this.pages
      .filter((held) => this.#isCurrent(held))
      .sort((left, right) => right.page.version - left.page.version);
  }

  /** Numbers of the pages that the head names and that are not here. */
  missingPages(): readonly number[] {
    const missing: number[] = [];
    this.record.pages.forEach((_, index) => {
      if (!this.#isCurrent(this.pages[index])) missing.push(index + 1);
    });
    return missing;
  }

  /** The items to gossip, head first. */
  *items(): Generator<SignedItem> {
    yield this.item;
    for (const held of this.currentPages()) yield held.item;
    for (const held of this.verdicts) if (held.shared) yield held.item;
  }
}

/** A mutable subject with local state. */
export class MutableSubject extends Subject implements Standing {
  declare record: GossipRecord;
  declare item: SignedItem;
  declare pages: readonly (HeldPage | undefined)[];
  declare verdicts: readonly HeldVerdict[];
  declare tagHigh: number;
  declare tagLow: number;
  declare judged: boolean;
  declare status: MemberStatus;
  declare evidence: DeathEvidence | undefined;
  declare deadAt: Life | undefined;
  declare awaitingBeats: boolean;
  sinceMs: number;

  /** A new subject starts unjudged. */
  constructor(record: GossipRecord, item: SignedItem) {
    super(record, item);
    this.judged = false;
    this.sinceMs = 0;
  }

  /** A mutable copy of a shared subject. */
  static of({ record, item }: Subject, sinceMs: number): MutableSubject {
    const own = new MutableSubject(record, item);
    own.judged = true;
    own.sinceMs = sinceMs;
    return own;
  }

  /** Recomputes the tag. */
  retag(): void {
    let high = tagHighOf(this.item);
    let low = tagLowOf(this.item);
    const toggle = (item: SignedItem): void => {
      high ^= tagHighOf(item);
      low ^= tagLowOf(item);
    };
    for (const held of this.currentPages()) toggle(held.item);
    for (const held of this.verdicts) if (held.shared) toggle(held.item);
    this.tagHigh = high;
    this.tagLow = low;
  }
}

/**
 * The shared subject for a healthy member without verdicts, if it qualifies.
 *
 * There is one per head, so that thousands of simulated nodes can share it.
 */
export function sharedSubjectOf(own: MutableSubject): Subject | undefined {
  const { item, record } = own;
  const isCalm =
    own.judged &&
    own.status === "alive" &&
    own.evidence === undefined &&
    own.deadAt === undefined &&
    !own.awaitingBeats &&
    own.verdicts.length === 0 &&
    own.pages.length === 0;
  if (!isCalm || !(item instanceof KnownItem) || item.item.kind !== "record") return undefined;
  return (item.calm ??= new Subject(record, item));
}

/** The 8-byte id prefix used in digests. */
export function prefixOf(id: NodeId): string {
  return id.slice(0, 16);
}

/** A signed item with its decoded content, so that it is decoded once. */
export class KnownItem implements SignedItem {
  readonly payload: Uint8Array;
  readonly signature: Uint8Array;
  readonly item: Item;
  /** For a head: the shared subject that represents a healthy member. */
  calm: Subject | undefined = undefined;

  constructor({ payload, signature }: SignedItem, item: Item) {
    this.payload = payload;
    this.signature = signature;
    this.item = item;
  }

  get signed(): SignedItem {
    return this;
  }
}
