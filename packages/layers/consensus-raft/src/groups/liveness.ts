import type { Clock, Metrics, NodeId, ReplicaId } from "@revoada/fabric";
import type { Presence } from "../core/types.ts";
import type { HostedReplica } from "../driver/host-link.ts";
import { maxClaims, type Claim } from "./claims.ts";
import type { Beat, BeatAnswer, HostMessage } from "./host-frame.ts";
import { Peer, type SentCounters } from "./peer.ts";

/** Dependencies of {@link Liveness}. */
export interface LivenessDependencies {
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly electionTimeoutMs: number;
  /** Identifies this process. */
  readonly epoch: string;
  replica(key: string): HostedReplica | undefined;
  /** Schedules the sending of due host messages. */
  messagesDue(): void;
}

/** Beats per election timeout, as of heartbeats. */
const beatsPerTimeout = 5;
/** Fraction of an election timeout after which the groups of a silent host fall back to their own heartbeats. */
const patience = 0.6;
/** Election timeouts of complete silence after which nothing is expected of a host any more. */
const goneTimeouts = 2;
/** Election timeouts after which what was known of a silent host is forgotten. */
const forgottenTimeouts = 20;

/**
 * Replaces the heartbeats of all quiescent groups with one beat per pair of hosts. docs/groups.md has the safety
 * argument.
 */
export class Liveness {
  readonly #dependencies: LivenessDependencies;
  readonly #beatMs: number;
  readonly #peers = new Map<NodeId, Peer>();
  /** The highest counters sent to any peer that has since been forgotten. */
  #told: SentCounters = { seq: 0, version: 0 };
  #cancel: (() => void) | undefined;
  #stopped = false;

  constructor(dependencies: LivenessDependencies) {
    this.#dependencies = dependencies;
    this.#beatMs = dependencies.electionTimeoutMs / beatsPerTimeout;
  }

  /** The {@link Presence} of one group. */
  presenceOf(key: string): Presence {
    const { electionTimeoutMs, clock } = this.#dependencies;
    return {
      heardMs: (id) => {
        const peer = this.#peers.get(id);
        if (peer === undefined) return -Infinity;
        // A follower relies on the peer's claim, a leader on the responses to its own.
        if (peer.heard.isAccepted(key)) return peer.beatMs;
        return peer.own.isTaken(key) ? peer.answeredMs : -Infinity;
      },
      covers: (id) => {
        const peer = this.#peers.get(id);
        return peer !== undefined && peer.answers && peer.own.isTaken(key);
      },
      isGone: (id) => {
        const peer = this.#peers.get(id);
        return peer === undefined || clock.monotonicMs() - peer.heardMs > goneTimeouts * electionTimeoutMs;
      },
    };
  }

  /** Adds an idle leader's claim to the beats for these replicas' hosts. */
  offer(key: string, groupId: Uint8Array, term: number, replicas: readonly ReplicaId[]): void {
    for (const { id, storeId } of replicas) {
      const peer = this.#peerOf(id);
      if (!peer.own.add(key, { groupId, term, toStore: storeId }))
        this.#dependencies.metrics.count("revoada_raft_claims_refused_total", 1, { reason: "bound" });
    }
    this.#arm();
  }

  /** Re-evaluates sent and received claims after a group's state changed. */
  changed(key: string): void {
    const replica = this.#dependencies.replica(key);
    for (const peer of this.#peers.values()) {
      const own = peer.own.get(key)?.claim;
      if (own !== undefined && replica?.leadsTo(peer.id, own.term, own.toStore) !== true) peer.own.remove(key);
      this.#judge(peer, key);
    }
  }

  #judge(peer: Peer, key: string): void {
    const claim = peer.heard.get(key);
    if (claim === undefined) return;
    const replica = this.#dependencies.replica(key);
    const accepted = replica?.follows(peer.id, claim.term, claim.toStore) === true;
    // Wake first, so that the beats received so far still count.
    if (!accepted && peer.heard.isAccepted(key)) replica?.wake();
    if (peer.heard.judge(key, accepted) && accepted && peer.beats) replica?.quiesce(peer.id, claim.term);
  }

  /** Records any frame from a host. */
  heardFrom(id: NodeId): void {
    this.#peerOf(id).heardMs = this.#dependencies.clock.monotonicMs();
  }

  /** Handles a host message. */
  take(id: NodeId, word: HostMessage): void {
    const peer = this.#peerOf(id);
    if (word.epoch !== peer.epoch) this.#beginEpoch(peer, word.epoch);
    if (word.beat !== undefined) this.#takeBeat(peer, word.beat);
    if (word.answer !== undefined) this.#takeAnswer(peer, word.answer);
    this.#arm();
  }

  /** The peer has restarted and lost all claims in both directions. */
  #beginEpoch(peer: Peer, epoch: string): void {
    this.#distrustBeats(peer);
    this.#distrustAnswers(peer);
    peer.heard.clear();
    if (peer.epoch !== undefined) peer.own.startOver();
    peer.epoch = epoch;
    peer.beatSeq = 0;
  }

  #takeBeat(peer: Peer, beat: Beat): void {
    // Reordered or duplicated.
    if (beat.seq <= peer.beatSeq) return;
    peer.beatSeq = beat.seq;
    peer.owesAnswer = true;
    if (this.#apply(peer, beat)) {
      peer.beatMs = this.#dependencies.clock.monotonicMs();
      if (!peer.beats) this.#trustBeats(peer);
    }
    // After a recent send, the response rides on the next beat.
    if (this.#dependencies.clock.monotonicMs() - peer.lastSentMs >= this.#beatMs / 2 || !peer.wantsBeats)
      this.#say(peer);
  }

  /** Applies changes to a peer's claims. Returns false on a gap; the peer then resends the set. */
  #apply(peer: Peer, beat: Beat): boolean {
    const { heard } = peer;
    if (!heard.follows(beat.base)) return false;
    const added = beat.changes.filter(({ key, claim }) => claim !== undefined && heard.get(key) === undefined).length;
    if (added + (beat.base === 0 ? 0 : heard.size) > maxClaims) {
      this.#dependencies.metrics.count("revoada_raft_claims_refused_total", 1, { reason: "bound" });
      return false;
    }
    if (beat.base === 0) {
      const kept = new Set(beat.changes.map(({ key }) => key));
      for (const key of [...heard.keys()]) if (!kept.has(key)) this.#drop(peer, key);
    }
    for (const { key, claim } of beat.changes) {
      // The earlier claim ends with what was heard until now.
      this.#drop(peer, key);
      if (claim === undefined) continue;
      heard.set(key, claim);
      this.#judge(peer, key);
    }
    heard.reach(beat.version);
    return true;
  }

  #drop(peer: Peer, key: string): void {
    if (peer.heard.isAccepted(key)) this.#dependencies.replica(key)?.wake();
    peer.heard.delete(key);
  }

  #takeAnswer(peer: Peer, answer: BeatAnswer): void {
    const { own } = peer;
    const isOurs = answer.epoch === this.#dependencies.epoch && answer.seq <= peer.seq && answer.version <= own.version;
    if (!isOurs || answer.seq <= peer.answeredSeq) return;
    peer.answeredSeq = answer.seq;
    if (answer.version < own.acknowledged) {
      this.#distrustAnswers(peer);
      own.startOver();
      return this.#say(peer);
    }
    for (const key of answer.refused) {
      const claimed = own.get(key);
      // About an earlier claim of this group: the present one has yet to be judged.
      if (claimed === undefined || claimed.version > answer.version) continue;
      this.#dependencies.replica(key)?.wake();
      own.remove(key);
      this.#dependencies.metrics.count("revoada_raft_claims_refused_total", 1, { reason: "peer" });
    }
    own.confirm(answer.version);
    peer.answeredMs = this.#dependencies.clock.monotonicMs();
    if (peer.answers) return;
    peer.answers = true;
    // Its replicas may have missed what was written while it was away.
    for (const key of own.keys()) this.#dependencies.replica(key)?.wake();
  }

  /** The host message for a peer, if one is due. */
  messageFor(id: NodeId): HostMessage | undefined {
    const peer = this.#peers.get(id);
    if (peer === undefined) return undefined;
    const nowMs = this.#dependencies.clock.monotonicMs();
    // A frame leaves anyway: a beat that would be due soon goes with it.
    const isSoon = peer.wantsBeats && nowMs - peer.lastSentMs >= this.#beatMs / 2;
    if (!peer.isDue && !isSoon) return undefined;
    peer.isDue = false;
    const word = { epoch: this.#dependencies.epoch, beat: peer.nextBeat(), answer: peer.answer() };
    if (word.beat === undefined && word.answer === undefined) return undefined;
    peer.lastSentMs = nowMs;
    return word;
  }

  /** Peers that are due a host message. */
  due(): readonly NodeId[] {
    return [...this.#peers.values()].filter((peer) => peer.isDue).map((peer) => peer.id);
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel?.();
    this.#peers.clear();
  }

  #say(peer: Peer): void {
    peer.isDue = true;
    this.#dependencies.messagesDue();
  }

  #peerOf(id: NodeId): Peer {
    const known = this.#peers.get(id);
    if (known !== undefined) return known;
    const made = new Peer(id, this.#dependencies.clock.monotonicMs(), this.#told);
    this.#peers.set(id, made);
    this.#arm();
    return made;
  }

  #arm(): void {
    if (this.#stopped || this.#cancel !== undefined || this.#peers.size === 0) return;
    this.#cancel = this.#dependencies.clock.schedule(this.#beatMs, () => {
      this.#cancel = undefined;
      this.#pulse();
      this.#arm();
    });
  }

  /** Once per T/5: beats that are due, and hosts that have fallen silent. */
  #pulse(): void {
    const nowMs = this.#dependencies.clock.monotonicMs();
    const { electionTimeoutMs } = this.#dependencies;
    for (const peer of this.#peers.values()) {
      if (peer.beats && nowMs - peer.beatMs > patience * electionTimeoutMs) this.#distrustBeats(peer);
      if (peer.answers && nowMs - peer.answeredMs > patience * electionTimeoutMs) this.#distrustAnswers(peer);
      if (nowMs - peer.heardMs > forgottenTimeouts * electionTimeoutMs && peer.own.size === 0) {
        this.#forget(peer);
        continue;
      }
      if ((peer.wantsBeats || peer.owesAnswer) && nowMs - peer.lastSentMs >= this.#beatMs / 2) this.#say(peer);
    }
  }

  /** The peer may still remember this host, so later counters must be higher than those sent. */
  #forget(peer: Peer): void {
    this.#peers.delete(peer.id);
    const { seq, version } = this.#told;
    this.#told = { seq: Math.max(seq, peer.seq), version: Math.max(version, peer.own.version) };
  }

  #trustBeats(peer: Peer): void {
    peer.beats = true;
    for (const key of peer.heard.keys()) {
      const claim = peer.heard.get(key) as Claim;
      if (peer.heard.isAccepted(key)) this.#dependencies.replica(key)?.quiesce(peer.id, claim.term);
    }
  }

  #distrustBeats(peer: Peer): void {
    if (!peer.beats) return;
    peer.beats = false;
    for (const key of peer.heard.keys()) if (peer.heard.isAccepted(key)) this.#dependencies.replica(key)?.wake();
  }

  #distrustAnswers(peer: Peer): void {
    if (!peer.answers) return;
    peer.answers = false;
    for (const key of peer.own.keys()) this.#dependencies.replica(key)?.wake();
  }
}
