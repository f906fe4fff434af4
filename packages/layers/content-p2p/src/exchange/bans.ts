import type { Clock, ContentHash, NodeId } from "@revoada/fabric";

const banMs = 600_000;
const maxBadBlobs = 3;

/**
 * Peers that served wrong data in the last ten minutes.
 *
 * One bad blob may be a bad sector, and the peer may be the only holder of others, so it is banned for that blob only. After three it is banned for all.
 */
export class Bans {
  readonly #clock: Clock;
  #bans: { readonly peer: NodeId; readonly hash: ContentHash; readonly untilMs: number }[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(peer: NodeId, hash: ContentHash): void {
    if (!this.has(peer, hash)) this.#bans.push({ peer, hash, untilMs: this.#clock.monotonicMs() + banMs });
  }

  has(peer: NodeId, hash: ContentHash): boolean {
    this.#bans = this.#bans.filter(({ untilMs }) => untilMs > this.#clock.monotonicMs());
    const bans = this.#bans.filter((ban) => ban.peer === peer);
    return bans.length >= maxBadBlobs || bans.some((ban) => ban.hash === hash);
  }
}
