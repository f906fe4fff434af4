import type { ClusterId, NodeId, SignatureVerifier } from "@revoada/fabric";
import { compareBytes } from "@revoada/utils";
import { Tombstones } from "./tombstones.ts";
import {
  accuses,
  compareRecords,
  compareVerdicts,
  type GossipRecord,
  type Page,
  type SignedItem,
  type Verdict,
} from "./items.ts";
import { limits } from "./limits.ts";
import type { Reader } from "./reader.ts";
import { Refusal, type RefusalReason } from "./refusal.ts";
import { bucketOf, Members } from "./members.ts";
import { type HeldPage, type HeldVerdict, noVerdicts, MutableSubject, prefixOf, type Subject } from "./subject.ts";
import { tagBytes, toggleTag } from "./tags.ts";

/** The result of applying an item. */
export type Outcome =
  | { readonly type: "ignored" }
  | { readonly type: "refused"; readonly reason: RefusalReason; readonly detail: string }
  /** A record under the local node's own key that is not from this process. */
  | { readonly type: "own"; readonly record: GossipRecord }
  | { readonly type: "record"; readonly subject: MutableSubject; readonly previous: GossipRecord | undefined }
  | { readonly type: "page"; readonly subject: MutableSubject; readonly held: HeldPage }
  | { readonly type: "verdict"; readonly subject: MutableSubject; readonly held: HeldVerdict }
  /** One origin signed two contents under one version. `kept` says whether the new one won the tie. */
  | { readonly type: "equivocation"; readonly origin: NodeId; readonly subject: Subject; readonly kept: boolean };

export interface StoreOptions {
  readonly self: NodeId;
  readonly clusterId: ClusterId;
  readonly verifier: SignatureVerifier;
  readonly isKnown: ((id: NodeId) => boolean) | undefined;
  readonly reader: Reader;
}

export interface Now {
  readonly nowMs: number;
  readonly wallMs: number;
}

const ignored: Outcome = { type: "ignored" };

function refused(reason: RefusalReason, detail: string): Outcome {
  return { type: "refused", reason, detail };
}

/** Whether time alone can change the subject's status: it is accused, or the local node has an active verdict on it. */
function isUnsettled(verdicts: readonly HeldVerdict[], self: NodeId): boolean {
  for (const { verdict } of verdicts)
    if (accuses(verdict.opinion) || (verdict.observer === self && verdict.opinion !== "none")) return true;
  return false;
}

/** The observer with the highest id, which is evicted first. */
function highestOf(verdicts: readonly HeldVerdict[]): HeldVerdict {
  return verdicts.reduce((left, right) => (left.verdict.observer > right.verdict.observer ? left : right));
}

/**
 * Stores signed heads, pages and verdicts, and tombstones.
 *
 * Keeps the newest item of each origin, and drops stale, expired, tombstoned, foreign and forged ones. It does not
 * derive statuses.
 */
export class GossipStore {
  readonly subjects: Members = new Members();
  /** The next review time of each unsettled subject (see {@link isUnsettled}). Any new item resets it to 0. */
  readonly unsettled: Map<MutableSubject, number> = new Map();
  /** Members that left and are not yet forgotten. */
  readonly departed: Set<MutableSubject> = new Set();
  readonly graves: Tombstones = new Tombstones();
  /** Fingerprints of everything held, bucket by bucket. */
  readonly tags: Uint8Array = new Uint8Array(limits.bucketCount * tagBytes);
  readonly #unwelcome = new Set<string>();
  readonly #options: StoreOptions;

  constructor(options: StoreOptions) {
    this.#options = options;
  }

  /** Whether the admission policy allows this node. */
  admits(id: NodeId): boolean {
    return id === this.#options.self || this.#options.isKnown === undefined || this.#options.isKnown(id);
  }

  /** Whether a record that a digest names would be taken in. */
  wants(prefix: string, generation: number, incarnation: number): boolean {
    return !this.#unwelcome.has(prefix) && !this.graves.coversPrefix(prefix, generation, incarnation);
  }

  /** Clears the list of refused nodes, in case the admission policy changed. */
  forgetUnwelcome(): void {
    this.#unwelcome.clear();
  }

  #turnAway(id: NodeId): void {
    if (this.#unwelcome.size < limits.unwelcomeMax) this.#unwelcome.add(prefixOf(id));
  }

  /** Takes in one item from the network. Signatures are checked last and only where the content would change something. */
  apply(item: SignedItem, now: Now, shared: boolean): Outcome {
    try {
      const { clusterId, reader } = this.#options;
      const { item: content, signed } = reader.item(item, clusterId);
      if (content.kind === "record") return this.#applyRecord(content.record, signed, now);
      if (content.kind === "page") return this.#applyPage(content.page, signed);
      return this.#applyVerdict(content.verdict, signed, now, shared);
    } catch (error) {
      if (error instanceof Refusal) return refused(error.reason, error.message);
      throw error;
    }
  }

  #verify(signer: NodeId, item: SignedItem): boolean {
    return this.#options.verifier.verify(signer, item.payload, item.signature);
  }

  #applyRecord(record: GossipRecord, item: SignedItem, now: Now): Outcome {
    if (record.notAfterMs <= now.wallMs) return refused("expired", `expired at ${record.notAfterMs}`);
    if (record.notAfterMs > now.wallMs + limits.recordLifeMaxMs)
      return refused("far-future", `lives until ${record.notAfterMs}`);
    const generationMaxSeconds = now.wallMs / 1_000 + limits.generationAheadMaxSeconds;
    if (record.generation > generationMaxSeconds) return refused("far-future", `generation ${record.generation}`);
    const held = this.subjects.get(record.id);
    if (record.id === this.#options.self) return this.#applyOwn(record, item, held);
    if (!this.admits(record.id)) {
      this.#turnAway(record.id);
      return refused("unknown-node", `record of ${record.id}`);
    }
    if (this.graves.covers(record.id, record.generation, record.incarnation))
      return refused("grave", `record of ${record.id}`);
    if (held === undefined) return this.#addSubject(record, item);
    if (held.item === item) return ignored;
    const order = compareRecords(record, held.record);
    if (order < 0 || (order === 0 && compareBytes(item.payload, held.item.payload) === 0)) return ignored;
    if (!this.#verify(record.id, item)) return refused("signature", `record of ${record.id}`);
    if (order === 0) return this.#settleTie(held, record, item);
    if (held.record.status === "left" && record.status !== "left" && record.generation === held.record.generation) {
      return refused("resurrection", `record of ${record.id}`);
    }
    const previous = held.record;
    return { type: "record", subject: this.#replace(held, record, item), previous };
  }

  #applyOwn(record: GossipRecord, item: SignedItem, held: Subject | undefined): Outcome {
    if (held === undefined || compareRecords(record, held.record) < 0) return ignored;
    if (compareBytes(item.payload, held.item.payload) === 0) return ignored;
    if (!this.#verify(record.id, item)) return refused("signature", "record of the local node");
    return { type: "own", record };
  }

  #addSubject(record: GossipRecord, item: SignedItem): Outcome {
    if (this.subjects.size >= limits.membersMax) {
      this.#turnAway(record.id);
      return refused("capacity", `${this.subjects.size} nodes are known`);
    }
    if (!this.#verify(record.id, item)) return refused("signature", `record of ${record.id}`);
    this.graves.remove(record.id);
    return { type: "record", subject: this.put(record, item), previous: undefined };
  }

  /** On a conflict all members keep the greater content, so that they converge. */
  #settleTie(held: Subject, record: GossipRecord, item: SignedItem): Outcome {
    const kept = compareBytes(item.payload, held.item.payload) > 0;
    const subject = kept ? this.#replace(held, record, item) : held;
    return { type: "equivocation", origin: record.id, subject, kept };
  }

  /** Sets a record that is known to be good: the local node's own, or one just verified. */
  put(record: GossipRecord, item: SignedItem): MutableSubject {
    const held = this.subjects.get(record.id);
    if (held !== undefined) return this.#replace(held, record, item);
    const subject = new MutableSubject(record, item);
    this.subjects.add(subject);
    if (record.status === "left") this.departed.add(subject);
    this.#toggle(subject);
    return subject;
  }

  /** XORs a subject's tag into or out of its bucket's fingerprint. */
  #toggle({ id, tagHigh, tagLow }: Subject): void {
    toggleTag(this.tags, bucketOf(id) * tagBytes, tagHigh, tagLow);
  }

  /** Updates the fingerprints after a subject changed. */
  #retag(subject: MutableSubject): void {
    this.#toggle(subject);
    subject.retag();
    this.#toggle(subject);
  }

  #replace(held: Subject, record: GossipRecord, item: SignedItem): MutableSubject {
    const subject = this.subjects.takeOver(held);
    const reborn = record.generation !== subject.record.generation;
    const renewed = reborn || record.incarnation !== subject.record.incarnation;
    subject.record = record;
    subject.item = item;
    if (reborn) subject.pages = [];
    else if (subject.pages.length > record.pages.length) subject.pages = subject.pages.slice(0, record.pages.length);
    if (renewed) subject.verdicts = noVerdicts;
    if (renewed) this.unsettled.delete(subject);
    if (record.status === "left") this.departed.add(subject);
    else this.departed.delete(subject);
    this.#retag(subject);
    return subject;
  }

  /** A page counts where the head names its version: a relay can neither keep an old one alive nor mix two versions. */
  #applyPage(page: Page, item: SignedItem): Outcome {
    const subject = this.subjects.get(page.id);
    if (subject === undefined || page.id === this.#options.self) return ignored;
    if (page.generation !== subject.record.generation || page.version !== subject.record.pages[page.number - 1])
      return ignored;
    const held = subject.pages[page.number - 1];
    const isTie = held?.page.version === page.version;
    if (isTie && compareBytes(item.payload, held.item.payload) === 0) return ignored;
    if (!this.#verify(page.id, item)) return refused("signature", `page of ${page.id}`);
    const kept = !isTie || compareBytes(item.payload, held.item.payload) > 0;
    const fresh: HeldPage = { page, item };
    if (isTie && !kept) return { type: "equivocation", origin: page.id, subject, kept };
    const own = this.subjects.takeOver(subject);
    this.putPage(own, fresh);
    if (isTie) return { type: "equivocation", origin: page.id, subject: own, kept };
    return { type: "page", subject: own, held: fresh };
  }

  putPage(subject: MutableSubject, held: HeldPage): void {
    const pages = [...subject.pages];
    while (pages.length < held.page.number) pages.push(undefined);
    pages[held.page.number - 1] = held;
    subject.pages = pages;
    this.#retag(subject);
  }

  #applyVerdict(verdict: Verdict, item: SignedItem, now: Now, shared: boolean): Outcome {
    const subject = this.subjects.get(verdict.subject);
    if (subject === undefined || verdict.observer === verdict.subject) return ignored;
    // Fast path: a repeated item is the same cached object.
    const same = subject.verdicts.find((each) => each.item === item);
    if (same !== undefined && (same.shared || !shared)) return ignored;
    if (verdict.generation !== subject.record.generation || verdict.incarnation !== subject.record.incarnation)
      return ignored;
    if (!this.#mayJudge(verdict.observer)) return ignored;
    const held = subject.verdictOf(verdict.observer);
    const order = held === undefined ? 1 : compareVerdicts(verdict, held.verdict);
    if (held !== undefined && order === 0 && compareBytes(item.payload, held.item.payload) === 0) {
      if (shared && !held.shared) this.share(this.subjects.takeOver(subject), held);
      return ignored;
    }
    if (order < 0 || (held === undefined && !this.hasRoom(subject, verdict.observer))) return ignored;
    if (!this.#verify(verdict.observer, item)) return refused("signature", `verdict of ${verdict.observer}`);
    const kept = held === undefined || order > 0 || compareBytes(item.payload, held.item.payload) > 0;
    const fresh: HeldVerdict = { verdict, item, sinceMs: now.nowMs, shared };
    if (!kept) return { type: "equivocation", origin: verdict.observer, subject, kept };
    const own = this.subjects.takeOver(subject);
    this.putVerdict(own, fresh);
    if (order === 0) return { type: "equivocation", origin: verdict.observer, subject: own, kept };
    return { type: "verdict", subject: own, held: own.verdictOf(verdict.observer) ?? fresh };
  }

  /** Only known members may accuse; otherwise any generated key could. */
  #mayJudge(observer: NodeId): boolean {
    if (this.#options.isKnown !== undefined) return this.admits(observer);
    return this.subjects.has(observer) || this.graves.get(observer) !== undefined;
  }

  /** Over the limit, keeps the lowest observer ids, so that all nodes converge. */
  hasRoom({ verdicts }: Subject, observer: NodeId): boolean {
    return verdicts.length < limits.verdictsPerSubjectMax || observer <= highestOf(verdicts).verdict.observer;
  }

  /** Stores a verdict. One that replaces a shared verdict is shared too, so retractions reach everyone. */
  putVerdict(subject: MutableSubject, held: HeldVerdict): void {
    const { verdicts } = subject;
    const before = subject.verdictOf(held.verdict.observer);
    const isFull = before === undefined && verdicts.length >= limits.verdictsPerSubjectMax;
    const displaced = isFull ? highestOf(verdicts) : before;
    const kept = displaced === undefined ? verdicts : verdicts.filter((each) => each !== displaced);
    this.#setVerdicts(subject, [...kept, before?.shared === true ? { ...held, shared: true } : held]);
  }

  /** Starts gossiping it to all members. */
  share(subject: MutableSubject, held: HeldVerdict): void {
    const shared: HeldVerdict = { ...held, shared: true };
    this.#setVerdicts(
      subject,
      subject.verdicts.map((each) => (each === held ? shared : each)),
    );
  }

  #setVerdicts(subject: MutableSubject, verdicts: readonly HeldVerdict[]): void {
    subject.verdicts = verdicts;
    this.#retag(subject);
    if (isUnsettled(verdicts, this.#options.self)) this.unsettled.set(subject, 0);
    else this.unsettled.delete(subject);
  }

  /** Removes a subject, leaving a tombstone if `wallMs` is given. */
  remove(id: NodeId, graveAtWallMs?: number): boolean {
    const subject = this.subjects.get(id);
    if (subject === undefined || id === this.#options.self) return false;
    this.#toggle(subject);
    this.subjects.remove(subject);
    if (subject instanceof MutableSubject) {
      this.unsettled.delete(subject);
      this.departed.delete(subject);
    }
    if (graveAtWallMs !== undefined) {
      const verdicts = subject.verdicts.map((held) => held.item);
      this.graves.bury(subject.record, graveAtWallMs, verdicts);
    }
    return true;
  }
}
