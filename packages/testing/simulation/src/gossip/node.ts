import type { Identity, MembershipStrategy, MemberStatus, NodeId } from "@revoada/fabric";
import type { SeededRandom } from "@revoada/fabric/memory";
import {
  type Effect,
  GossipCore,
  type GossipCoreOptions,
  type Now,
  openRequestsMax,
  Refusal,
  requestTimeoutMs,
} from "@revoada/membership-gossip/internal";
import type { Calendar } from "./calendar.ts";
import type { GossipTotals } from "./totals.ts";

/** The duration of the two port probes. */
const knocksMs = 60;

/** A node's time, settings and network, and where it reports what it sees. */
interface Surroundings {
  readonly calendar: Calendar;
  readonly wallMs: number;
  readonly random: SeededRandom;
  readonly strategy: MembershipStrategy;
  readonly zones: number;
  readonly common: Pick<GossipCoreOptions, "verifier" | "clusterId" | "strategy" | "isKnown" | "reader">;
  readonly totals: GossipTotals;
  isUp(id: NodeId): boolean;
  refuses(id: NodeId): boolean;
  send(from: GossipNode, peer: NodeId, frame: Uint8Array): void;
  request(from: GossipNode, peer: NodeId, frame: Uint8Array, answered: (answer: Uint8Array) => void): void;
  statusSeen(observer: GossipNode, id: NodeId, status: MemberStatus): void;
  suspected(observer: GossipNode, id: NodeId): void;
  refused(node: GossipNode, reason: string): void;
}

/** A simulated node: the production core with a model of the production driver, on virtual time. */
export class GossipNode {
  readonly number: number;
  readonly id: NodeId;
  readonly core: GossipCore;
  readonly #world: Surroundings;
  /** Outstanding requests and their deadlines. */
  readonly #asking = new Map<NodeId, number>();
  readonly #seeds: readonly NodeId[];
  #inbox: (() => void)[] | undefined;
  #received = false;
  #listening = new Set<NodeId>();
  #told = new Set<NodeId>();
  #wallOffsetMs = 0;
  isUp = true;

  constructor(world: Surroundings, number: number, identity: Identity, generation: number, seeds: readonly NodeId[]) {
    this.#world = world;
    this.number = number;
    this.id = identity.id;
    this.#seeds = seeds;
    this.core = new GossipCore(
      {
        ...world.common,
        identity,
        random: world.random.fork(`core ${number} ${generation}`),
        generation,
        addresses: [`10.${number >>> 16}.${(number >>> 8) & 255}.${number & 255}:7000`],
        keys: new Map([["zone", `zone-${number % world.zones}`]]),
      },
      this.now(),
    );
  }

  now(): Now {
    const nowMs = this.#world.calendar.nowMs;
    return { nowMs, wallMs: this.#world.wallMs + nowMs + this.#wallOffsetMs };
  }

  jumpWall(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  /** The receivers of its heartbeats, which are connected to it. */
  get listeners(): ReadonlySet<NodeId> {
    return this.#listening;
  }

  start(phaseMs: number): void {
    this.core.begin(this.now());
    this.#perform();
    this.#world.calendar.after(phaseMs, () => this.#round());
  }

  /** Stalls the event loop. Incoming frames queue up, and the first timer afterwards fires before they are read. */
  stall(durationMs: number): void {
    this.#inbox ??= [];
    this.#world.calendar.after(durationMs, () => this.#wake());
  }

  #wake(): void {
    const inbox = this.#inbox ?? [];
    this.#inbox = undefined;
    if (!this.isUp) return;
    let draining = this.core.tick(this.now());
    this.#perform();
    // Each turn reads 100 queued frames.
    for (let turn = 0; inbox.length > 0 || draining; turn++) {
      this.#received = false;
      for (const happen of inbox.splice(0, 100)) happen();
      if (draining) draining = this.core.turn(this.now().nowMs, this.#received);
    }
  }

  /** Delivers a frame now, or when the event loop resumes. */
  deliver(happen: () => void): void {
    if (!this.isUp) return;
    if (this.#inbox === undefined) {
      this.#received = true;
      happen();
    } else {
      this.#inbox.push(() => {
        this.#received = true;
        happen();
      });
    }
  }

  #round(): void {
    if (!this.isUp) return;
    const { calendar, strategy, totals } = this.#world;
    calendar.after(strategy.gossipCadenceMs, () => this.#round());
    if (this.#inbox !== undefined) return;
    totals.rounds += 1;
    this.core.tick(this.now());
    this.core.round(this.now());
    this.#listening = this.#told;
    this.#told = new Set();
    this.#perform();
    for (const [peer, untilMs] of this.#asking) if (calendar.nowMs >= untilMs) this.#asking.delete(peer);
    const partners = this.core.partners(this.#seeds);
    const open = this.core.openRound();
    for (const peer of partners) this.#gossip(peer, open);
  }

  set(key: string, value: string): void {
    if (this.core.set(key, value, this.now())) this.core.pushOwnRecord();
    this.#perform();
  }

  leave(): void {
    const { frame, peers } = this.core.leave(this.now());
    for (const peer of new Set([...peers, ...this.#listening])) this.#world.request(this, peer, frame, () => {});
    this.#perform();
    this.isUp = false;
  }

  forget(id: NodeId): boolean {
    const done = this.core.forget(id, this.now());
    this.#perform();
    return done;
  }

  receive(from: NodeId, frame: Uint8Array): void {
    this.core.received(from, frame, this.now());
    this.#perform();
  }

  answer(from: NodeId, frame: Uint8Array): Uint8Array | undefined {
    const answer = this.core.answer(from, frame, this.now());
    this.#perform();
    return answer instanceof Refusal ? undefined : answer;
  }

  #gossip(peer: NodeId, open: Uint8Array): void {
    if (this.#asking.has(peer) || this.#asking.size >= openRequestsMax) return;
    const { calendar, strategy, totals } = this.#world;
    const untilMs = calendar.nowMs + requestTimeoutMs(strategy.gossipCadenceMs);
    this.#asking.set(peer, untilMs);
    const over = (): void => {
      if (this.#asking.get(peer) === untilMs) this.#asking.delete(peer);
    };
    this.#world.request(this, peer, open, (digest) => {
      if (calendar.nowMs >= untilMs) return;
      totals.digests += 1;
      const exchange = this.core.digestReceived(peer, digest, this.now());
      this.#perform();
      if (exchange === undefined) return over();
      totals.exchanges += 1;
      this.#world.request(this, peer, exchange, (news) => {
        over();
        this.receive(peer, news);
      });
    });
  }

  /** Handles a closed connection by probing the peer twice. */
  connectionClosed(id: NodeId): void {
    const life = this.core.probeTarget(id);
    if (life === undefined) return;
    this.#world.calendar.after(knocksMs, () => {
      if (!this.isUp || this.#world.isUp(id) || this.core.frozen(this.now().nowMs)) return;
      this.core.closed(id, life, this.now());
      this.#perform();
    });
  }

  #perform(): void {
    for (let effects = this.core.takeEffects(); effects.length > 0; effects = this.core.takeEffects()) {
      for (const effect of effects) this.#do(effect);
    }
  }

  #do(effect: Effect): void {
    switch (effect.type) {
      case "send":
        this.#told.add(effect.peer);
        this.#world.send(this, effect.peer, effect.frame);
        return;
      case "member":
        if (effect.status !== undefined) this.#noteStatus(effect.id, effect.status.from, effect.status.to);
        return;
      case "probe":
        this.#world.suspected(this, effect.id);
        if (this.#world.refuses(effect.id)) this.connectionClosed(effect.id);
        return;
      case "refused":
        this.#world.refused(this, effect.reason);
        return;
      case "refuted":
        this.#world.totals.refutations += 1;
        return;
      case "forgotten":
        this.#world.statusSeen(this, effect.id, "alive");
        return;
      case "addresses":
      case "own-conflict":
    }
  }

  #noteStatus(id: NodeId, from: MemberStatus | undefined, to: MemberStatus): void {
    if (from !== to && id !== this.id) this.#world.statusSeen(this, id, to);
  }
}
