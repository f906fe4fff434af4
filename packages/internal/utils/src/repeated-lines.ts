import type { Clock, LogFields, Logger } from "@revoada/fabric";
import { setBounded } from "@revoada/fabric/internal/util";

export interface RepeatedLinesOptions {
  readonly logger: Logger;
  readonly clock: Clock;
  /** The least time between two lines about one peer, 60,000 ms by default. */
  readonly everyMs?: number;
  /** The number of peers with lines of their own per message; the others share one. 64 by default. */
  readonly maxPeers?: number;
}

interface Said {
  atMs: number;
  /** How many lines were suppressed since. */
  unsaid: number;
}

const defaultEveryMs = 60_000;
const defaultMaxPeers = 64;
/** The most messages to keep apart; they come from the code, not from peers. */
const maxMessages = 256;

/** Stands for all further peers. */
const crowd = "";

/**
 * A log for events that peers cause, which they cannot flood. A message about a peer is written once; repetitions are counted and written after a
 * while, with their number as `repeated`. Above a number of peers all others share one line, with `peers: "many"`.
 *
 * Suppressed lines are never written if the event does not happen again: metrics count everything.
 *
 * @example
 * ```ts
 * const lines = new RepeatedLines({ logger, clock });
 * lines.write("warn", "gossip was refused", peer, { reason: "signature" });
 * ```
 */
export class RepeatedLines {
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #everyMs: number;
  readonly #maxPeers: number;
  /** Message → peer → time of the last line, in that order. */
  readonly #said = new Map<string, Map<string, Said>>();

  constructor({ logger, clock, everyMs = defaultEveryMs, maxPeers = defaultMaxPeers }: RepeatedLinesOptions) {
    this.#logger = logger;
    this.#clock = clock;
    this.#everyMs = everyMs;
    this.#maxPeers = maxPeers;
  }

  /** `peer`: the peer's proven id. `kind`: separates lines of one message; never text from the peer. */
  write(
    level: "info" | "warn" | "error",
    message: string,
    peer: string,
    fields: LogFields = {},
    kind: string = "",
  ): void {
    const nowMs = this.#clock.monotonicMs();
    const peers = this.#peersOf(`${level} ${kind} ${message}`);
    const said = peers.get(peer);
    if (said === undefined) return this.#writeFirst(peers, { level, message, peer, fields }, nowMs);
    this.#again(peers, { level, message, peer, fields }, said, nowMs);
  }

  #peersOf(name: string): Map<string, Said> {
    const known = this.#said.get(name);
    if (known !== undefined) return known;
    const made = new Map<string, Said>();
    setBounded(this.#said, name, made, maxMessages);
    return made;
  }

  #writeFirst(peers: Map<string, Said>, line: Line, nowMs: number): void {
    const isFull = peers.size >= this.#maxPeers;
    for (const [peer, { atMs, unsaid }] of peers)
      if (nowMs - atMs >= this.#everyMs && (isFull || unsaid === 0)) peers.delete(peer);
    const isCrowded = peers.size >= this.#maxPeers;
    const known = isCrowded ? peers.get(crowd) : undefined;
    const counted = isCrowded ? { ...line, peer: crowd, fields: { ...line.fields, peers: "many" } } : line;
    if (known !== undefined) return this.#again(peers, counted, known, nowMs);
    peers.set(counted.peer, { atMs: nowMs, unsaid: 0 });
    this.#logger[line.level](line.message, counted.fields);
  }

  #again(peers: Map<string, Said>, { level, message, peer, fields }: Line, said: Said, nowMs: number): void {
    if (nowMs - said.atMs < this.#everyMs) {
      said.unsaid += 1;
      return;
    }
    const repeated = said.unsaid === 0 ? {} : { repeated: said.unsaid };
    peers.set(peer, { atMs: nowMs, unsaid: 0 });
    this.#logger[level](message, { ...fields, ...repeated });
  }
}

interface Line {
  readonly level: "info" | "warn" | "error";
  readonly message: string;
  readonly peer: string;
  readonly fields: LogFields;
}
