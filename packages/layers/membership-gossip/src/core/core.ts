import type { Address, LocalHealth, MemberStatus, NodeId } from "@revoada/fabric";
import type { Effect, MemberFacts } from "./effects.ts";
import type { Frame } from "./frames.ts";
import { Intake } from "./intake.ts";
import type { SignedItem } from "./items.ts";
import { Judge } from "./judge.ts";
import { limits } from "./limits.ts";
import { LocalHealthMonitor } from "./local-health.ts";
import { OwnRecord, type OwnRecordOptions } from "./own-record.ts";
import { choosePartners } from "./partners.ts";
import { differingBuckets, grant, ItemBasket, makeDigest, planExchange } from "./reconcile.ts";
import { Refusal } from "./refusal.ts";
import type { Now } from "./store.ts";
import type { Subject } from "./subject.ts";
import { CoreContext, type VoiceOptions } from "./context.ts";

export interface GossipCoreOptions extends VoiceOptions, OwnRecordOptions {}

/** The interval, in rounds, for requesting missing heartbeats and sweeping the store. */
const sweepEveryRounds = 10;

/**
 * The gossip protocol without I/O: callers feed it timestamped inputs and collect effects.
 *
 * State spreads by scuttlebutt reconciliation of signed heads, pages and verdicts. Liveness uses direct heartbeats
 * only.
 */
export class GossipCore {
  readonly #options: GossipCoreOptions;
  readonly #context: CoreContext;
  readonly #health: LocalHealthMonitor;
  readonly #judge: Judge;
  readonly #intake: Intake;
  #rounds = 0;
  #calmRounds = 0;

  constructor(options: GossipCoreOptions, now: Now) {
    this.#options = options;
    const { identity, clusterId, strategy } = options;
    const context = new CoreContext(options, new OwnRecord(options), now);
    this.#context = context;
    this.#health = new LocalHealthMonitor(now.nowMs, strategy.gossipCadenceMs);
    this.#judge = new Judge({
      self: context.self,
      strategy,
      store: context.store,
      health: this.#health,
      issue: (subject, opinion) => this.#intake.issue(subject, opinion),
      changed: (subject, before) => {
        context.tell({ type: "member", id: subject.id, status: { from: before, to: subject.status } });
      },
    });
    this.#intake = new Intake({ identity, clusterId, context, judge: this.#judge, health: this.#health });
    this.#intake.publish();
  }

  /** Returns and clears the pending effects. */
  takeEffects(): readonly Effect[] {
    return this.#context.takeEffects();
  }

  get generation(): number {
    return this.#context.own.generation;
  }

  get incarnation(): number {
    return this.#context.own.incarnation;
  }

  get left(): boolean {
    return this.#context.own.left;
  }

  /** Sets a key of the local node. Throws `MEMBERSHIP_QUOTA`. */
  set(key: string, value: string, now: Now): boolean {
    this.#context.now = now;
    const changed = this.#context.own.set(key, value);
    if (changed) this.#intake.publish();
    return changed;
  }

  setAddresses(addresses: readonly Address[], now: Now): void {
    this.#context.now = now;
    if (this.#context.own.setAddresses(addresses)) this.#intake.publish();
  }

  raiseIncarnation(now: Now): void {
    this.#context.now = now;
    this.#context.own.raiseIncarnation();
    this.#intake.publish();
    this.pushOwnRecord();
  }

  /** Announces that this node leaves. The frame goes to its observers, which would miss its heartbeats first. */
  leave(now: Now): { readonly frame: Uint8Array; readonly peers: readonly NodeId[] } {
    this.#context.now = now;
    if (!this.left) {
      this.#context.own.markLeft();
      this.#intake.publish();
    }
    const frame = this.#context.encode({ type: "exchange", items: this.#intake.ownItems(), wants: [] });
    const { heartbeats, self } = this.#context;
    const peers = new Set([...heartbeats.audience(this.#judge.plan, now.nowMs), ...this.#context.audience()]);
    peers.delete(self);
    return { frame, peers: [...peers] };
  }

  /** Pushes the local record to a few members, and to `partners`, without waiting for a round. */
  pushOwnRecord(partners: Iterable<NodeId> = []): void {
    this.#context.push(new Set([...this.#context.audience(), ...partners]), this.#intake.ownItems());
  }

  /** Call when the driver starts its timers. */
  begin(now: Now): void {
    this.#context.now = now;
    this.#health.restart(now.nowMs);
  }

  /** Measures event loop lag. Returns true after a stall; the driver must then call {@link turn}. */
  tick(now: Now): boolean {
    this.#context.now = now;
    return this.#health.observe(now.nowMs, true);
  }

  /** One turn of the event loop has passed since a stall was found. True while more are needed. */
  turn(nowMs: number, received: boolean): boolean {
    return this.#health.turn(nowMs, received);
  }

  /** Runs one round: sends heartbeats and checks for silent members. Returns true after a stall. */
  round(now: Now): boolean {
    this.#context.now = now;
    const stalled = this.#health.observe(now.nowMs, false);
    this.#rounds += 1;
    if (this.#context.own.stale(now.wallMs)) this.#intake.publish();
    this.#judge.replan(now.nowMs);
    this.#judge.evaluate(now.nowMs);
    this.#sendBeats();
    if (this.#rounds % sweepEveryRounds === 0) {
      this.#renewWatches();
      this.#sweep();
    }
    this.#calmRounds = this.#context.news.isEmpty ? this.#calmRounds + 1 : 0;
    this.#context.news.age();
    return stalled;
  }

  #sendBeats(): void {
    if (this.left) return;
    const { heartbeats, now } = this.#context;
    this.#context.send(heartbeats.audience(this.#judge.plan, now.nowMs), this.#context.beat());
  }

  /** Requests heartbeats from subjects, whose view may not yet list this node as an observer. */
  #renewWatches(): void {
    const waiting = [...this.#judge.watched()].filter((id) => this.#judge.statusOf(id) !== "dead");
    this.#context.send(waiting, { type: "watch" });
  }

  #sweep(): void {
    const { store, self, now } = this.#context;
    store.graves.sweep(now.wallMs);
    store.forgetUnwelcome();
    if (this.#options.isKnown !== undefined)
      for (const subject of [...store.subjects.values()])
        if (subject.id !== self && !store.admits(subject.id)) this.#remove(subject, undefined);
    for (const id of this.#judge.dead) this.#bury(store.subjects.get(id));
    for (const subject of store.departed) this.#bury(subject);
    store.subjects.settle();
  }

  /** Forgets a dead or departed member once its records have expired everywhere. */
  #bury(subject: Subject | undefined): void {
    const { self, now } = this.#context;
    if (subject === undefined || subject.id === self || subject.record.notAfterMs >= now.wallMs) return;
    this.#remove(subject, now.wallMs);
  }

  #remove(subject: Subject, graveAtWallMs: number | undefined): void {
    const { store, news, heartbeats } = this.#context;
    if (!store.remove(subject.id, graveAtWallMs)) return;
    news.remove(subject.id);
    heartbeats.forget(subject.id);
    this.#judge.removed(subject);
    this.#context.tell({ type: "forgotten", id: subject.id });
  }

  /** Replaces a dead or departed node with a tombstone. Returns false for any other node. */
  forget(id: NodeId, now: Now): boolean {
    this.#context.now = now;
    const subject = this.#context.store.subjects.get(id);
    if (subject === undefined || (subject.status !== "dead" && subject.status !== "left")) return false;
    this.#remove(subject, now.wallMs);
    return true;
  }

  /** The gossip partners for this round. */
  partners(seeds: readonly NodeId[]): readonly NodeId[] {
    const { store, self, random, news } = this.#context;
    const strangers = seeds.filter((id) => id !== self && this.#judge.statusOf(id) !== "left");
    const activity = { hasNews: !news.isEmpty, calmRounds: this.#calmRounds };
    return choosePartners({ self, store, dead: this.#judge.dead, seeds: strangers, ...activity }, random);
  }

  openRound(): Uint8Array {
    const { store, news } = this.#context;
    return this.#context.encode({ type: "open", buckets: store.tags.slice(), items: news.collect() });
  }

  #refuse(peer: NodeId, refusal: Refusal): Refusal {
    this.#context.tell({ type: "refused", reason: refusal.reason, peer, detail: refusal.message });
    return refusal;
  }

  #decode(peer: NodeId, bytes: Uint8Array): Frame | Refusal {
    try {
      if (!this.#context.store.admits(peer))
        throw new Refusal("unknown-node", "a frame from a node that is not admitted");
      return this.#context.decode(bytes);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return this.#refuse(peer, error);
    }
  }

  /** Answers a request, or returns the reason for refusing it. */
  answer(peer: NodeId, bytes: Uint8Array, now: Now): Uint8Array | Refusal {
    this.#context.now = now;
    const frame = this.#decode(peer, bytes);
    if (frame instanceof Refusal) return frame;
    const { store } = this.#context;
    if (frame.type === "open") {
      this.#intake.take(peer, frame.items);
      return this.#context.encode({ type: "digest", ...this.#digestFor(peer, frame.buckets) });
    }
    if (frame.type === "exchange") {
      this.#intake.take(peer, frame.items);
      return this.#context.encode({ type: "news", items: grant(store, frame.wants) });
    }
    return this.#refuse(peer, new Refusal("malformed", `${frame.type} is no request`));
  }

  #digestFor(peer: NodeId, buckets: Uint8Array): Omit<Extract<Frame, { type: "digest" }>, "type"> {
    const { store, news, random } = this.#context;
    const differing = differingBuckets(store, buckets);
    if (differing.size > 0) this.#calmRounds = 0;
    const basket = new ItemBasket(limits.newsBudgetBytes);
    // The peer already has everything in the buckets that match.
    const items = [...this.#verdictsAgainst(peer), ...news.collect((bucket) => differing.has(bucket))];
    for (const item of items) if (!basket.add(item)) break;
    return { ...makeDigest(store, differing, random), items: basket.items };
  }

  /** The verdicts against a tombstoned node, which it can refute if it is alive. */
  #verdictsAgainst(peer: NodeId): readonly SignedItem[] {
    const { store } = this.#context;
    return store.subjects.has(peer) ? [] : (store.graves.get(peer)?.verdicts ?? []);
  }

  /** Handles the reply to {@link openRound}. Returns the next request, or undefined if both sides are in sync. */
  digestReceived(peer: NodeId, bytes: Uint8Array, now: Now): Uint8Array | undefined {
    this.#context.now = now;
    const frame = this.#decode(peer, bytes);
    if (frame instanceof Refusal) return undefined;
    if (frame.type !== "digest") {
      this.#refuse(peer, new Refusal("malformed", `${frame.type} answers no open`));
      return undefined;
    }
    this.#intake.take(peer, frame.items);
    const { store, random } = this.#context;
    const plan = planExchange(store, frame, random);
    const basket = new ItemBasket();
    for (const subject of plan.push) if (!basket.addSubject(subject)) break;
    if (basket.items.length === 0 && plan.wants.length === 0) return undefined;
    this.#calmRounds = 0;
    return this.#context.encode({ type: "exchange", items: basket.items, wants: plan.wants });
  }

  /** Takes a one-way message, or the answer to an exchange. */
  received(peer: NodeId, bytes: Uint8Array, now: Now): void {
    this.#context.now = now;
    const frame = this.#decode(peer, bytes);
    if (frame instanceof Refusal) return;
    switch (frame.type) {
      case "news":
        this.#intake.take(peer, frame.items);
        return;
      case "word":
        this.#intake.take(peer, frame.items, false);
        return;
      case "beat":
        this.#takeBeat(peer, frame);
        return;
      case "watch":
        if (this.#context.store.subjects.has(peer)) this.#context.heartbeats.watchedBy(peer, now.nowMs);
        return;
      case "open":
      case "digest":
      case "exchange":
        this.#refuse(peer, new Refusal("malformed", `${frame.type} is no one-way message`));
    }
  }

  #takeBeat(peer: NodeId, beat: Extract<Frame, { type: "beat" }>): void {
    const { store, now } = this.#context;
    const subject = store.subjects.get(peer);
    if (subject === undefined) {
      if (store.graves.covers(peer, beat.generation, beat.incarnation)) this.#remind(peer, this.#verdictsAgainst(peer));
      return;
    }
    if (beat.generation !== subject.record.generation) {
      if (beat.generation < subject.record.generation)
        this.#refuse(peer, new Refusal("foreign-beat", `generation ${beat.generation}`));
      return;
    }
    this.#judge.beat(subject, beat.sequence, now.nowMs);
    if (subject.status !== "dead" || beat.incarnation > subject.record.incarnation) return;
    this.#remind(
      peer,
      subject.verdicts.map((held) => held.item),
    );
  }

  /** Sends a node that is considered dead the verdicts against it. */
  #remind(peer: NodeId, items: readonly SignedItem[]): void {
    if (this.#context.heartbeats.mayTell(peer, this.#context.now.nowMs)) this.#context.push([peer], items);
  }

  /** The generation and incarnation to probe, or undefined if no probe is needed. */
  probeTarget(id: NodeId): { readonly generation: number; readonly incarnation: number } | undefined {
    const subject = this.#context.store.subjects.get(id);
    if (id === this.#context.self || subject === undefined) return undefined;
    if (subject.status === "dead" || subject.status === "left") return undefined;
    return { generation: subject.record.generation, incarnation: subject.record.incarnation };
  }

  /** Records that the node closed its connections and refused two redials. */
  closed(id: NodeId, life: { readonly generation: number; readonly incarnation: number }, now: Now): void {
    this.#context.now = now;
    const subject = this.#context.store.subjects.get(id);
    const current = subject?.record;
    if (subject === undefined || current?.generation !== life.generation || current.incarnation !== life.incarnation)
      return;
    this.#judge.closed(subject, now.nowMs);
  }

  frozen(nowMs: number): boolean {
    return this.#health.frozen(nowMs);
  }

  get size(): number {
    return this.#context.store.subjects.size;
  }

  *members(): Generator<MemberFacts> {
    for (const subject of this.#context.store.subjects.values()) yield this.#factsOf(subject);
  }

  member(id: NodeId): MemberFacts | undefined {
    const subject = this.#context.store.subjects.get(id);
    return subject === undefined ? undefined : this.#factsOf(subject);
  }

  /** A node's status, if it is known. */
  statusOf(id: NodeId): MemberStatus | undefined {
    return this.#judge.statusOf(id);
  }

  #factsOf(subject: Subject): MemberFacts {
    const { record, keys, status, evidence, deadAt, awaitingBeats } = subject;
    const sinceMs = this.#context.store.subjects.sinceMs(subject);
    return { record, keys, standing: { status, evidence, sinceMs, deadAt, awaitingBeats } };
  }

  phi(id: NodeId, nowMs: number): number {
    return this.#judge.phi(id, nowMs);
  }

  silence(id: NodeId, nowMs: number): ReturnType<Judge["silence"]> {
    return this.#judge.silence(id, nowMs);
  }

  health(nowMs: number): LocalHealth {
    return this.#health.report(nowMs);
  }
}
