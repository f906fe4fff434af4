import { longestGap } from "../statistics.ts";

/** Shorter than the second after which TCP repeats a SYN, so that a lost packet counts. */
export const requestTimeoutMs = 900;
/** An address works once it has answered all requests for this long. */
const steadyMs = 500;

/** The same clock in all processes. */
export function nowMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

/** One request of the client. */
export interface Visit {
  readonly address: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly outcome: "answered" | "refused" | "failed";
}

/** One round for one address. */
export interface Sample {
  /** From the first failed request to the answer after the last one, or the longest time without an answer if that is more. */
  readonly outageMs: number;
  readonly failed: number;
  readonly refused: number;
  /** Requests that failed after the outage, while the machine came back. */
  readonly failedLater: number;
  /** ARP requests that more than one machine answered. */
  readonly doubleAnswers: number;
}

/** What the client and the ARP observer have seen of one address. */
export class AddressRecord {
  /** The MAC address in the last ARP reply. */
  holder: string | undefined;
  #visits: Visit[] = [];
  readonly #replies = new Map<string, Set<string>>();

  addVisit(visit: Visit): void {
    this.#visits.push(visit);
  }

  addReply(request: string, mac: string): void {
    this.holder = mac;
    this.#replies.getOrInsert(request, new Set()).add(mac);
  }

  /** True if the latest requests whose time is up began after `sinceMs`, and none has failed since. */
  isSteady(sinceMs: number): boolean {
    const fromMs = nowMs() - requestTimeoutMs - steadyMs;
    const latest = this.#visits.filter(({ startMs }) => startMs >= fromMs);
    return fromMs > sinceMs && latest.length > 0 && latest.every(({ outcome }) => outcome === "answered");
  }

  /** Forgets what was seen. */
  clear(): void {
    this.#visits = [];
    this.#replies.clear();
  }

  /** Sums up a fault that lasted from `faultMs` to `endMs`. */
  sample(faultMs: number, endMs: number): Sample {
    if (this.#replies.size === 0) throw new Error("the ARP observer saw no reply");
    const visits = this.#visits.filter((visit) => visit.endMs >= faultMs).toSorted((a, b) => a.startMs - b.startMs);
    const failures = visits.filter(({ outcome }) => outcome !== "answered");
    const during = failures.filter(({ startMs }) => startMs < endMs);
    const lastMs = during.at(-1)?.startMs ?? Infinity;
    const next = visits.find(({ startMs, outcome }) => startMs > lastMs && outcome === "answered");
    const failingMs = during[0] === undefined ? 0 : (next?.endMs ?? Infinity) - during[0].startMs;
    // Requests that wait in the client's ARP queue are late, but do not fail.
    const answersMs = visits.filter(({ outcome }) => outcome === "answered").map((visit) => visit.endMs);
    return {
      outageMs: Math.max(failingMs, longestGap(answersMs, faultMs, endMs)),
      failed: during.length,
      refused: failures.filter(({ outcome }) => outcome === "refused").length,
      failedLater: failures.length - during.length,
      doubleAnswers: [...this.#replies.values()].filter((macs) => macs.size > 1).length,
    };
  }
}
