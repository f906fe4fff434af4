/**
 * When a node may have an address on its link (ADR 0056).
 *
 * A holder needs a proof for each renewal: its lease, or ARP answers of most of its witnesses. A successor needs the end of that lease, and a silence
 * during which it reached at least half of the same witnesses. Two nodes that reach one witness are on one segment and would hear each other.
 * Where they do not, as on isolated switch ports, the witness routes the address to only one of them, or else relays a notice (ADR 0138).
 */

export const tickMs = 400;
/** An address has left its link this long after the holder's last proof. Also the TTL of its lease. */
export const goneMs = 3_800;
/** The TTL of the lease under which an address stays while the only node that can serve it restarts. */
export const restartMs = 30_000;
/** How long an address outlasts a stall of the only voter, without which no successor can be chosen. It ends, in case the daemon is gone for good. */
export const aloneMs = 600_000;
/** Linux looks for expired addresses at most once a second (`check_lifetime` in `devinet.c`), and the command takes a moment. */
const lateMs = 1_100;
/** How long a probe waits for an answer. */
export const probeMs = 1_000;
/** A longer pause between probes could hide a holder that was back for a while. */
const maxGapMs = 3 * tickMs;

/** The lifetime that a proof allows, counted from before it was asked for. The kernel takes whole seconds. */
export function lifetimeSeconds(askedMs: number, nowMs: number, validMs: number = goneMs): number {
  return Math.floor((askedMs + validMs - lateMs - nowMs) / 1000);
}

/** Any set that suffices for the holder overlaps any that suffices for a successor. */
export function witnessesNeeded(role: "holder" | "successor", count: number): number {
  return role === "holder" ? Math.floor(count / 2) + 1 : Math.ceil(count / 2);
}

/** Answered by a successor that has a quorum, to ask a holder without one to let go. RFC 3927 keeps hosts from choosing these addresses. */
export function beaconOf(address: string): string {
  return address.replace(/.*\./, "169.254.255.");
}

/** An unbroken series of unanswered probes. */
export class Silence {
  #brokenMs = -Infinity;
  #firstMs = Infinity;
  #lastMs = -Infinity;

  /** Discards all probes so far, also those that still wait. */
  break(nowMs: number): void {
    [this.#brokenMs, this.#firstMs, this.#lastMs] = [nowMs, Infinity, -Infinity];
  }

  /** The probe left at some time between `startedMs` and one wait before `endedMs`. */
  add(startedMs: number, endedMs: number): void {
    if (startedMs < this.#brokenMs) return;
    if (startedMs - this.#lastMs > maxGapMs) this.#firstMs = endedMs - probeMs;
    this.#lastMs = Math.max(this.#lastMs, startedMs);
  }

  /** True once a holder's lifetime had ended before the last probe, so that it cannot resume, and the kernel has had time to act on that. */
  isLongEnough(nowMs: number): boolean {
    const isRecent = nowMs - this.#lastMs <= probeMs + maxGapMs;
    return isRecent && this.#lastMs - this.#firstMs >= goneMs - lateMs && nowMs - this.#firstMs >= goneMs;
  }
}
