import type { NodeId } from "@revoada/fabric";
import { HeardClaims, OwnClaims } from "./claims.ts";
import type { Beat, BeatAnswer } from "./host-frame.ts";

/** The highest counters sent to a peer. */
export interface SentCounters {
  readonly seq: number;
  readonly version: number;
}

/** What a host knows of one other host. */
export class Peer {
  readonly id: NodeId;
  /** When any frame last arrived. */
  heardMs: number;

  /** What this host claims towards it. */
  readonly own: OwnClaims;
  seq: number;
  answeredSeq = 0;
  /** When it last answered a beat, on `own` as it had it then. */
  answeredMs: number = -Infinity;
  /** False if its answers were missing for too long to rely on them. */
  answers = false;
  /** When it was last sent a host message. */
  lastSentMs: number = -Infinity;
  /** The next frame must carry a host message. */
  isDue = false;

  /** Its claims towards this host in `epoch`. */
  readonly heard: HeardClaims = new HeardClaims();
  epoch: string | undefined;
  beatSeq = 0;
  beatMs: number = -Infinity;
  /** False if its beats were missing for too long to rely on them. */
  beats = false;
  owesAnswer = false;

  /** `told` bounds the counters that the peer may remember from before it was forgotten. */
  constructor(id: NodeId, nowMs: number, told: SentCounters = { seq: 0, version: 0 }) {
    this.id = id;
    this.heardMs = nowMs;
    this.own = new OwnClaims(told.version);
    this.seq = told.seq;
  }

  /** True if this host must send it beats. */
  get wantsBeats(): boolean {
    return this.own.size > 0 || this.own.isBehind;
  }

  nextBeat(): Beat | undefined {
    if (!this.wantsBeats) return undefined;
    this.seq += 1;
    const { version, acknowledged } = this.own;
    return { seq: this.seq, version, base: acknowledged, changes: this.own.changes() };
  }

  answer(): BeatAnswer | undefined {
    if (!this.owesAnswer || this.epoch === undefined) return undefined;
    this.owesAnswer = false;
    return { epoch: this.epoch, seq: this.beatSeq, version: this.heard.version, refused: this.heard.refused() };
  }
}
