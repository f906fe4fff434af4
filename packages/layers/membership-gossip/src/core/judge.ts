import type { DeathEvidence, MembershipStrategy, MemberStatus, NodeId } from "@revoada/fabric";
import { accuses, type GossipRecord, type Opinion } from "./items.ts";
import type { LocalHealthMonitor } from "./local-health.ts";
import { ObserverPlan } from "./observers.ts";
import type { GossipStore } from "./store.ts";
import { type Life, MutableSubject, type Subject, zoneKey } from "./subject.ts";
import { BeatTracker, type Circumstances } from "./tracker.ts";

export interface JudgeOptions {
  readonly self: NodeId;
  readonly strategy: MembershipStrategy;
  readonly store: GossipStore;
  readonly health: LocalHealthMonitor;
  /** Signs and spreads a new opinion of the local node. */
  readonly issue: (subject: MutableSubject, opinion: Opinion) => void;
  /** Called when a subject's status or evidence changes. */
  readonly changed: (subject: Subject, before: MemberStatus | undefined) => void;
}

/** Default status: alive. */
const defaultStanding = { status: "alive", evidence: undefined } as const;

/** Whether the zone may have changed. If the head has no zone, any page may hold it. */
function mayHaveMoved(previous: GossipRecord, record: GossipRecord): boolean {
  const zone = record.keys.get(zoneKey);
  return zone !== previous.keys.get(zoneKey) || (zone === undefined && record.pages.length > 0);
}

/**
 * Derives statuses from heartbeats and verdicts.
 *
 * A death needs two accusers, or one in clusters of up to three nodes, or this node's own verdict if no other is left
 * to agree. Accusations of silence are ignored while an unaccused observer still hears the subject. Only the subject
 * can refute a closed connection with a refused redial.
 */
export class Judge {
  readonly #options: JudgeOptions;
  readonly #trackers = new Map<NodeId, BeatTracker>();
  readonly #closed = new Map<NodeId, Life>();
  readonly #dead = new Set<NodeId>();
  #departed = 0;
  #neededBefore = 0;
  #plan = new ObserverPlan([]);
  #planStale = true;
  #plannedMs = Number.NEGATIVE_INFINITY;

  constructor(options: JudgeOptions) {
    this.#options = options;
  }

  circumstances(nowMs: number): Circumstances {
    const { health } = this.#options;
    return {
      nowMs,
      lagMs: health.lagMs(nowMs),
      stretch: health.stretch,
      maySuspect: health.maySuspect(nowMs),
      frozen: health.frozen(nowMs),
    };
  }

  /** A node's status, if it is known. */
  statusOf(id: NodeId): MemberStatus | undefined {
    const subject = this.#options.store.subjects.get(id);
    return subject?.judged === true ? subject.status : undefined;
  }

  /** Members that this node considers dead. */
  get dead(): ReadonlySet<NodeId> {
    return this.#dead;
  }

  get plan(): ObserverPlan {
    return this.#plan;
  }

  isObserverOf(id: NodeId): boolean {
    return this.#trackers.has(id);
  }

  phi(id: NodeId, nowMs: number): number {
    return this.#trackers.get(id)?.phi(this.circumstances(nowMs)) ?? 0;
  }

  silence(id: NodeId, nowMs: number): { readonly silentMs: number | undefined; readonly observers: readonly NodeId[] } {
    const lastBeatMs = this.#trackers.get(id)?.lastBeatMs;
    const verdicts = this.#options.store.subjects.get(id)?.verdicts ?? [];
    return {
      silentMs: lastBeatMs === undefined ? undefined : nowMs - lastBeatMs,
      observers: verdicts.flatMap(({ verdict }) => (accuses(verdict.opinion) ? verdict.observer : [])),
    };
  }

  /** The subjects that this node observes. */
  watched(): IterableIterator<NodeId> {
    return this.#trackers.keys();
  }

  /** Accusers needed for a death: two, or one in clusters of up to three nodes. */
  get accusersNeeded(): number {
    return this.#options.store.subjects.size - this.#departed <= 3 ? 1 : 2;
  }

  /** Recomputes the observers after a change, less often in larger clusters. */
  replan(nowMs: number): void {
    const { store, strategy, self } = this.#options;
    const pauseMs = strategy.gossipCadenceMs * Math.floor(store.subjects.size / 100);
    if (!this.#planStale || nowMs - this.#plannedMs < pauseMs) return;
    this.#planStale = false;
    this.#plannedMs = nowMs;
    const find = (id: NodeId): Subject | undefined => {
      const subject = store.subjects.get(id);
      return subject !== undefined && this.#isCandidate(subject) ? subject : undefined;
    };
    const everybody = [...store.subjects.values()];
    this.#plan = new ObserverPlan(
      everybody.filter((subject) => this.#isCandidate(subject)),
      find,
    );
    const lagMs = this.#options.health.lagMs(nowMs);
    const watcher = find(self);
    for (const subject of everybody) {
      // The observer that found a death keeps listening, to notice when the member is back.
      const wanted =
        (watcher !== undefined && this.#isCandidate(subject) && this.#plan.watches(watcher, subject)) ||
        (subject.status === "dead" && this.#trackers.has(subject.id));
      if (!wanted) this.#stopObserving(subject, nowMs);
      else if (!this.#trackers.has(subject.id)) this.#trackers.set(subject.id, new BeatTracker(strategy, nowMs, lagMs));
    }
  }

  #stopObserving(subject: Subject, nowMs: number): void {
    if (!this.#trackers.delete(subject.id) || !subject.awaitingBeats) return;
    // This node no longer observes it, and relies on its observers' verdicts.
    const own = this.#options.store.subjects.takeOver(subject);
    own.awaitingBeats = false;
    this.refresh(own, nowMs);
  }

  #isCandidate(subject: Subject): boolean {
    return subject.record.status !== "left" && subject.status !== "dead";
  }

  /** Handles a new record. */
  recordChanged(subject: MutableSubject, previous: GossipRecord | undefined, nowMs: number): void {
    const { generation, incarnation } = subject.record;
    const tracker = this.#trackers.get(subject.id);
    const wasDead = subject.status === "dead";
    if (previous !== undefined && generation !== previous.generation) {
      this.#closed.delete(subject.id);
      if (tracker !== undefined) {
        this.#trackers.set(
          subject.id,
          new BeatTracker(this.#options.strategy, nowMs, this.#options.health.lagMs(nowMs)),
        );
      }
    } else if (previous !== undefined && incarnation !== previous.incarnation) {
      this.#closed.delete(subject.id);
      tracker?.refuted(this.circumstances(nowMs));
    }
    this.refresh(subject, nowMs);
    if (wasDead && subject.deadAt === undefined && tracker !== undefined && subject.status === "alive") {
      subject.awaitingBeats = this.#trackers.get(subject.id)?.steady !== true;
      this.refresh(subject, nowMs);
    }
    // Joins, deaths, departures and returns are handled where the status changes.
    if (previous !== undefined && mayHaveMoved(previous, subject.record)) this.#planStale = true;
  }

  /** A subject is gone. */
  removed(subject: Subject): void {
    this.#trackers.delete(subject.id);
    this.#closed.delete(subject.id);
    this.#dead.delete(subject.id);
    if (subject.status === "left") this.#departed -= 1;
    this.#planStale = true;
  }

  /** Handles another observer's verdict. */
  verdictChanged(subject: MutableSubject, opinion: Opinion, nowMs: number): void {
    if (accuses(opinion)) this.#trackers.get(subject.id)?.seconded(this.circumstances(nowMs));
    this.review(subject, nowMs);
  }

  /** Handles a direct heartbeat. */
  beat(subject: Subject, sequence: number, nowMs: number): void {
    const tracker = this.#trackers.get(subject.id);
    // A heartbeat from a healthy member changes nothing.
    if (tracker?.beat(this.circumstances(nowMs), sequence) !== true || !(subject instanceof MutableSubject)) return;
    if (tracker.steady) subject.awaitingBeats = false;
    if (subject.verdicts.length > 0 || subject.status !== "alive") this.review(subject, nowMs);
  }

  /** Records that the subject closed its connections and refused two redials. */
  closed(subject: Subject, nowMs: number): void {
    this.#closed.set(subject.id, { generation: subject.record.generation, incarnation: subject.record.incarnation });
    this.#trackers.get(subject.id)?.lose();
    this.review(this.#options.store.subjects.takeOver(subject), nowMs);
  }

  /** Re-evaluates all subjects that are due. */
  evaluate(nowMs: number): void {
    const { store } = this.#options;
    const circumstances = this.circumstances(nowMs);
    for (const [id, tracker] of this.#trackers) {
      const subject = store.subjects.get(id);
      if (subject === undefined) continue;
      if (subject.record.status !== "left") tracker.evaluate(circumstances);
      if (tracker.hearing === "heard") continue;
      const own = store.subjects.takeOver(subject);
      if (!store.unsettled.has(own)) this.review(own, nowMs);
    }
    for (const subject of this.#due(nowMs)) {
      this.review(subject, nowMs);
      if (store.unsettled.has(subject)) store.unsettled.set(subject, this.#nextReviewMs(subject, nowMs));
    }
  }

  /** The subjects due for review. Those observed by this node are due in every round. */
  #due(nowMs: number): readonly MutableSubject[] {
    const due: MutableSubject[] = [];
    const needed = this.accusersNeeded;
    const isNew = needed !== this.#neededBefore;
    this.#neededBefore = needed;
    for (const [subject, notBeforeMs] of this.#options.store.unsettled) {
      const isObserved = this.#trackers.has(subject.id);
      // A dead member stays dead until it refutes that itself: only its observers have an opinion.
      const isOver = subject.deadAt !== undefined && !isObserved;
      const mayChange = notBeforeMs <= nowMs || isObserved || isNew;
      if (mayChange && !isOver && subject.id !== this.#options.self) due.push(subject);
    }
    return due;
  }

  /**
   * When to review a subject that this node does not observe: once another node's accusation has matured. Subjects with
   * a vouching observer or a local verdict are reviewed in every round.
   */
  #nextReviewMs(subject: Subject, nowMs: number): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { verdict, sinceMs } of subject.verdicts) {
      const { observer, opinion } = verdict;
      if (opinion === "heard" || (observer === this.#options.self && opinion !== "none")) return 0;
      const standsMs = sinceMs + this.#options.strategy.failureDetectorTimeoutMs;
      if (accuses(opinion) && standsMs > nowMs) nextMs = Math.min(nextMs, standsMs);
    }
    return nextMs;
  }

  /** Issues a new local verdict if needed, then updates the status. */
  review(subject: MutableSubject, nowMs: number): void {
    const { self, store } = this.#options;
    // A verdict without room would be displaced by the next that arrives, and then issued again, by all such nodes and without end.
    if (subject.id !== self && subject.record.status !== "left" && store.hasRoom(subject, self)) {
      const said = subject.verdictOf(self)?.verdict.opinion ?? "none";
      const opinion = this.#opinion(subject, said, nowMs);
      if (opinion !== said) this.#options.issue(subject, opinion);
    }
    this.refresh(subject, nowMs);
  }

  #opinion(subject: Subject, said: Opinion, nowMs: number): Opinion {
    const closed = this.#closed.get(subject.id);
    if (closed?.generation === subject.record.generation && closed.incarnation === subject.record.incarnation)
      return "closed";
    // Only the subject can refute its death.
    if (said === "silent" || said === "closed") return said;
    const circumstances = this.circumstances(nowMs);
    if (circumstances.frozen) return said;
    const tracker = this.#trackers.get(subject.id);
    if (tracker === undefined) return "none";
    if (tracker.hearing !== "heard") return tracker.hearing;
    if (tracker.quiet(circumstances)) return "none";
    return said === "heard" || this.#hearsTheAccused(subject, tracker) ? "heard" : "none";
  }

  #hearsTheAccused(subject: Subject, tracker: BeatTracker): boolean {
    if (!tracker.steady || tracker.lastBeatMs === undefined) return false;
    let accusedMs = Number.NEGATIVE_INFINITY;
    for (const { verdict, sinceMs } of subject.verdicts)
      if (verdict.observer !== this.#options.self && accuses(verdict.opinion)) accusedMs = Math.max(accusedMs, sinceMs);
    return accusedMs > Number.NEGATIVE_INFINITY && tracker.lastBeatMs > accusedMs;
  }

  /** Recomputes the status. */
  refresh(subject: MutableSubject, nowMs: number): void {
    const before = subject.judged ? subject.status : undefined;
    const evidenceBefore = subject.evidence;
    if (!subject.judged) {
      subject.judged = true;
      subject.sinceMs = nowMs;
    }
    const { generation, incarnation } = subject.record;
    if (subject.deadAt?.generation !== generation || subject.deadAt.incarnation !== incarnation)
      subject.deadAt = undefined;
    const { status, evidence } = this.#conclude(subject, nowMs);
    subject.evidence = evidence;
    if (status === before && evidence === evidenceBefore) return;
    subject.status = status;
    if (status !== before) this.#moved(subject, before, nowMs);
    if (before === undefined || [status, before].some((each) => each === "dead" || each === "left"))
      this.#planStale = true;
    this.#options.changed(subject, before);
  }

  #moved(subject: MutableSubject, before: MemberStatus | undefined, nowMs: number): void {
    const { status } = subject;
    subject.sinceMs = nowMs;
    if (before === "left") this.#departed -= 1;
    if (status === "left") this.#departed += 1;
    if (before === "dead") this.#dead.delete(subject.id);
    if (status !== "dead") return;
    this.#dead.add(subject.id);
    subject.deadAt = { generation: subject.record.generation, incarnation: subject.record.incarnation };
    subject.awaitingBeats = false;
    this.#trackers.get(subject.id)?.lose();
  }

  #conclude(
    subject: Subject,
    nowMs: number,
  ): { readonly status: MemberStatus; readonly evidence: DeathEvidence | undefined } {
    if (subject.record.status === "left") return { status: "left", evidence: undefined };
    if (subject.id === this.#options.self) return { status: "alive", evidence: undefined };
    if (subject.deadAt !== undefined) return { status: "dead", evidence: subject.evidence };
    if (subject.verdicts.length === 0 && !subject.awaitingBeats) return defaultStanding;
    const said = subject.verdictOf(this.#options.self)?.verdict.opinion;
    const foundHere = said === "silent" || said === "closed";
    const count = this.#countAccusers(subject, foundHere, nowMs);
    const needed = foundHere && this.#isLastSurvivor() ? 1 : this.accusersNeeded;
    const hears = this.#hears(subject, nowMs);
    // A single remote accusation does not override local heartbeats. This node probes the subject instead.
    if (count.closed >= (said === "heard" || hears ? 2 : needed)) return { status: "dead", evidence: "closed" };
    if (count.vouching > 0 || hears) return { status: "alive", evidence: undefined };
    if (count.dead >= needed) return { status: "dead", evidence: "silent" };
    const accusedHere = said !== undefined && accuses(said);
    const suspect = accusedHere || subject.awaitingBeats || count.accusing >= needed;
    return { status: suspect ? "suspect" : "alive", evidence: undefined };
  }

  /** True if every other node has left, is dead, or is held dead by this one. */
  #isLastSurvivor(): boolean {
    const { self, store } = this.#options;
    for (const subject of store.subjects.values()) {
      if (subject.id === self || !this.#isCandidate(subject)) continue;
      const said = subject.verdictOf(self)?.verdict.opinion;
      if (said !== "silent" && said !== "closed") return false;
    }
    return true;
  }

  /** Whether this node currently receives the subject's heartbeats, which outweighs remote reports of silence. */
  #hears(subject: Subject, nowMs: number): boolean {
    const tracker = this.#trackers.get(subject.id);
    return tracker?.hearing === "heard" && tracker.steady && !tracker.quiet(this.circumstances(nowMs));
  }

  /**
   * Counts accusers. A remote report of silence may be stale, as after a partition, so it counts only after a delay
   * that allows rebuttals, or once this node agrees.
   */
  #countAccusers(
    subject: Subject,
    foundHere: boolean,
    nowMs: number,
  ): { closed: number; dead: number; accusing: number; vouching: number } {
    const count = { closed: 0, dead: 0, accusing: 0, vouching: 0 };
    const standsSinceMs = nowMs - this.#options.strategy.failureDetectorTimeoutMs;
    for (const held of subject.verdicts) {
      const { opinion, observer } = held.verdict;
      if (opinion === "closed") count.closed += 1;
      const counts = foundHere || observer === this.#options.self || held.sinceMs <= standsSinceMs;
      if (counts && (opinion === "silent" || opinion === "closed")) count.dead += 1;
      if (counts && accuses(opinion)) count.accusing += 1;
      if (opinion === "heard" && this.#trusts(observer)) count.vouching += 1;
    }
    return count;
  }

  /**
   * An observer's vouching counts only while it needs none itself, so that two dead members cannot keep each other
   * alive.
   */
  #trusts(observer: NodeId): boolean {
    if (observer === this.#options.self) return true;
    const subject = this.#options.store.subjects.get(observer);
    if (subject === undefined || subject.record.status === "left") return false;
    const hearing = this.#trackers.get(observer)?.hearing;
    if (hearing !== undefined && hearing !== "heard") return false;
    let accusers = 0;
    for (const held of subject.verdicts) if (accuses(held.verdict.opinion)) accusers += 1;
    return accusers < this.accusersNeeded && subject.status !== "dead";
  }
}
