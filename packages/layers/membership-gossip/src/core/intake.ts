import type { ClusterId, Identity, NodeId } from "@revoada/fabric";
import {
  accuses,
  encodeVerdict,
  type GossipRecord,
  type Opinion,
  hasSameContent,
  type SignedItem,
  type Verdict,
} from "./items.ts";
import type { Judge } from "./judge.ts";
import type { LocalHealthMonitor } from "./local-health.ts";
import { ItemBasket } from "./reconcile.ts";
import type { Outcome } from "./store.ts";
import type { HeldVerdict, MutableSubject, Subject } from "./subject.ts";
import type { CoreContext } from "./context.ts";

export interface IntakeOptions {
  readonly identity: Identity;
  readonly clusterId: ClusterId;
  readonly context: CoreContext;
  readonly judge: Judge;
  readonly health: LocalHealthMonitor;
}

/** Applies incoming signed items, signs local ones, and decides where to send them. */
export class Intake {
  readonly #options: IntakeOptions;
  readonly #context: CoreContext;
  readonly #judge: Judge;
  #verdictSequence = 0;

  constructor(options: IntakeOptions) {
    this.#options = options;
    this.#context = options.context;
    this.#judge = options.judge;
  }

  /** Signs the local record and queues it for piggybacking. */
  publish(): void {
    const { store, own, now, self } = this.#context;
    const { record, item, pages } = own.publish(now.wallMs);
    const previous = store.subjects.get(self)?.record;
    const subject = store.put(record, item);
    for (const held of pages) {
      store.putPage(subject, held);
      this.#context.spread(held.page, held.item);
    }
    this.#context.spread(record, item);
    this.#judge.recordChanged(subject, previous, now.nowMs);
    this.#context.tell({ type: "member", id: self });
  }

  /** The local head and the most recently changed pages. */
  ownItems(): readonly SignedItem[] {
    const subject = this.#context.store.subjects.get(this.#context.self);
    if (subject === undefined) return [];
    const basket = new ItemBasket();
    basket.add(subject.item);
    for (const { page, item } of subject.currentPages()) if (page.version === subject.record.version) basket.add(item);
    return basket.items;
  }

  /** Signs a new verdict and sends it to the nodes it concerns. */
  issue(subject: MutableSubject, opinion: Opinion): void {
    const context = this.#context;
    this.#verdictSequence += 1;
    const { generation, incarnation } = subject.record;
    const verdict: Verdict = {
      observer: context.self,
      observerGeneration: context.own.generation,
      sequence: this.#verdictSequence,
      subject: subject.id,
      generation,
      incarnation,
      opinion,
    };
    const payload = encodeVerdict(this.#options.clusterId, verdict);
    const item = { payload, signature: this.#options.identity.sign(payload) };
    context.store.putVerdict(subject, { verdict, item, sinceMs: context.now.nowMs, shared: false });
    this.#shareCorroborated(subject);
    const shared = subject.verdictOf(context.self)?.shared === true;
    if (shared) context.spread(verdict, item);
    const told = new Set(this.#judge.plan.observersOf(subject.id));
    if (shared) for (const id of context.audience()) told.add(id);
    if (accuses(opinion) && opinion !== "closed") told.add(subject.id);
    context.send(told, { type: shared ? "news" : "word", items: [item] });
    // A refused connection confirms a failure sooner than silence does.
    if (opinion === "suspect") context.tell({ type: "probe", id: subject.id });
  }

  /**
   * Gossips deaths, corroborated suspicions and their rebuttals to all members. A single observer's suspicion stays
   * among the observers: packet loss causes many, and the next heartbeat usually clears them.
   */
  #shareCorroborated(subject: MutableSubject): void {
    const { store } = this.#context;
    let accusers = 0;
    let forAll = false;
    for (const { verdict, shared } of subject.verdicts) {
      if (accuses(verdict.opinion)) accusers += 1;
      if (shared || verdict.opinion === "silent" || verdict.opinion === "closed") forAll = true;
    }
    if (!forAll && accusers < this.#judge.accusersNeeded) return;
    for (const held of subject.verdicts) {
      if (held.shared) continue;
      store.share(subject, held);
      this.#context.spread(held.verdict, held.item);
    }
  }

  /** Applies a frame's items. Stops at the first forgery, because honest nodes verify before relaying. */
  take(peer: NodeId, items: readonly SignedItem[], shared = true): void {
    for (const item of items) {
      const outcome = this.#context.store.apply(item, this.#context.now, shared);
      if (outcome.type === "ignored") this.#context.news.heardAgain(item);
      else this.#absorb(peer, outcome);
      if (outcome.type === "refused" && (outcome.reason === "signature" || outcome.reason === "malformed")) return;
    }
  }

  #absorb(peer: NodeId, outcome: Exclude<Outcome, { readonly type: "ignored" }>): void {
    switch (outcome.type) {
      case "refused":
        this.#context.tell({ type: "refused", reason: outcome.reason, peer, detail: outcome.detail });
        return;
      case "own":
        this.#meetOwn(outcome.record);
        return;
      case "record":
        this.#recordTaken(outcome.subject, outcome.previous);
        return;
      case "page":
        this.#context.spread(outcome.held.page, outcome.held.item);
        this.#context.tell({ type: "member", id: outcome.subject.id });
        return;
      case "verdict":
        this.#verdictTaken(outcome.subject, outcome.held);
        return;
      case "equivocation":
        this.#context.tell({
          type: "refused",
          reason: "equivocation",
          peer,
          detail: `${outcome.origin} signed two contents`,
        });
        if (!outcome.kept) return;
        this.#judge.review(this.#context.store.subjects.takeOver(outcome.subject), this.#context.now.nowMs);
        this.#context.tell({ type: "member", id: outcome.subject.id });
    }
  }

  #meetOwn(record: GossipRecord): void {
    const { own, now } = this.#context;
    const resolved = own.surpass(record, now.wallMs);
    this.#context.tell({ type: "own-conflict", generation: own.generation, resolved });
    if (!resolved) return;
    this.publish();
    this.#context.push(this.#context.audience(), this.ownItems());
  }

  #recordTaken(subject: MutableSubject, previous: GossipRecord | undefined): void {
    const { record, item } = subject;
    this.#context.spread(record, item);
    this.#context.tell({ type: "addresses", id: record.id, addresses: record.addresses });
    this.#judge.recordChanged(subject, previous, this.#context.now.nowMs);
    if (previous === undefined || !hasSameContent(previous, record))
      this.#context.tell({ type: "member", id: record.id });
  }

  #verdictTaken(subject: MutableSubject, held: HeldVerdict): void {
    const { verdict, item } = held;
    if (held.shared) this.#context.spread(verdict, item);
    this.#shareCorroborated(subject);
    if (subject.id === this.#context.self) {
      if (accuses(verdict.opinion) && !this.#context.own.left) this.#answer(subject, verdict);
      return;
    }
    if (verdict.observer === this.#context.self && verdict.observerGeneration === this.#context.own.generation) {
      this.#verdictSequence = Math.max(this.#verdictSequence, verdict.sequence);
    }
    const deadBefore = subject.status === "dead";
    this.#judge.verdictChanged(subject, verdict.opinion, this.#context.now.nowMs);
    if (verdict.opinion === "closed" && !deadBefore && this.#judge.isObserverOf(subject.id)) {
      this.#context.tell({ type: "probe", id: subject.id });
    }
  }

  /** Answers a single suspicion with a heartbeat, and a shared one with a new incarnation. */
  #answer(self: Subject, verdict: Verdict): void {
    const context = this.#context;
    if (verdict.opinion !== "closed") this.#options.health.blame(context.now.nowMs, 1);
    if (self.verdictOf(verdict.observer)?.shared !== true) {
      context.send([verdict.observer], context.beat());
      return;
    }
    context.own.raiseIncarnation();
    this.publish();
    context.push(new Set([verdict.observer, ...context.audience()]), this.ownItems());
    context.tell({ type: "refuted", by: verdict.observer, incarnation: context.own.incarnation });
  }
}
