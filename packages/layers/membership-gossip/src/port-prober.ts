import type { Clock, NodeId, Transport, TransportEvent } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import type { GossipCore } from "./core/core.ts";
import type { Life } from "./core/subject.ts";

const knocksNeeded = 2;
const knockTimeoutMs = 1_000;
const concurrentMax = 16;

export interface PortProberOptions {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly core: GossipCore;
  /** The delay between the two probes. */
  readonly pauseMs: number;
  /** Reports a confirmed closed port to the core. */
  readonly closed: (id: NodeId, life: Life) => void;
}

/**
 * Detects dead processes: the peer's kernel closes the connections, then refuses two redials.
 *
 * A peer that reconnects, answers or times out is not accused. Probes are deferred while the local host is stalled.
 */
export class PortProber {
  readonly #options: PortProberOptions;
  readonly #connected = new Map<NodeId, number>();
  readonly #met = new Set<NodeId>();
  readonly #running = new Set<NodeId>();
  readonly #postponed = new Set<NodeId>();
  readonly #abort = new AbortController();

  constructor(options: PortProberOptions) {
    this.#options = options;
    for (const { peer, connected } of options.transport.statistics()) {
      if (connected.length === 0) continue;
      this.#connected.set(peer, connected.length);
      this.#met.add(peer);
    }
  }

  /** Keeps count of connections; a connection that the other side closed starts a probe. */
  transportEvent(event: TransportEvent): void {
    const before = this.#connected.get(event.peer) ?? 0;
    if (event.type === "connected") {
      this.#connected.set(event.peer, before + 1);
      this.#met.add(event.peer);
      return;
    }
    if (before <= 1) this.#connected.delete(event.peer);
    else this.#connected.set(event.peer, before - 1);
    if (event.reason === "closed") this.#knock(event.peer);
  }

  /** Probes a suspected node that was connected before and is not now. */
  suspect(id: NodeId): void {
    if (this.#met.has(id) && !this.#connected.has(id)) this.#knock(id);
  }

  /** Forgets a node that membership forgot. */
  forget(id: NodeId): void {
    this.#met.delete(id);
  }

  /** Runs deferred probes. */
  resume(): void {
    if (this.#postponed.size === 0 || this.#options.core.frozen(this.#options.clock.monotonicMs())) return;
    const ids = [...this.#postponed];
    this.#postponed.clear();
    for (const id of ids) if (!this.#connected.has(id)) this.#knock(id);
  }

  #knock(id: NodeId): void {
    const { core, clock } = this.#options;
    const life = core.probeTarget(id);
    if (life === undefined || this.#running.has(id) || this.#abort.signal.aborted) return;
    if (core.frozen(clock.monotonicMs()) || this.#running.size >= concurrentMax) {
      this.#postponed.add(id);
      return;
    }
    this.#running.add(id);
    void this.#run(id, life).finally(() => this.#running.delete(id));
  }

  async #run(id: NodeId, life: Life): Promise<void> {
    for (let knock = 0; knock < knocksNeeded; knock++) {
      if (knock > 0) await sleep(this.#options.pauseMs, { clock: this.#options.clock, signal: this.#abort.signal });
      if (this.#abort.signal.aborted) return;
      const result = await this.#probe(id);
      if (result !== "refused") return;
    }
    if (this.#abort.signal.aborted || this.#connected.has(id)) return;
    if (this.#options.core.frozen(this.#options.clock.monotonicMs())) this.#postponed.add(id);
    else this.#options.closed(id, life);
  }

  async #probe(id: NodeId): Promise<string> {
    try {
      return await this.#options.transport.probe(id, { signal: this.#abort.signal, timeoutMs: knockTimeoutMs });
    } catch {
      return "unreachable";
    }
  }

  stop(): void {
    this.#abort.abort();
    this.#postponed.clear();
  }
}
