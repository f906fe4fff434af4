import type { Clock, Logger } from "@revoada/fabric";

/** A node retries a refused write, so the same refusal is logged at most this often. */
const repeatMs = 60_000;
/** Bounds the memory, and the lines that one node can cause in {@link repeatMs}. */
const maxRefusals = 100;

/** Logs the refused writes of one restricted node. Its own log may be out of the operator's reach, and some of its services fail in silence. */
export class RefusalLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #loggedMs = new Map<string, number>();

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  record(node: string, refusal: string): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [old, atMs] of this.#loggedMs) if (nowMs - atMs >= repeatMs) this.#loggedMs.delete(old);
    if (this.#loggedMs.has(refusal) || this.#loggedMs.size >= maxRefusals) return;
    this.#loggedMs.set(refusal, nowMs);
    this.#logger.warn("refused a write of a restricted node", { peer: node, refusal });
  }
}
