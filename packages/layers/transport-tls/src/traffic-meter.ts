import type { Metrics } from "@revoada/fabric";
import type { Slot } from "./slot.ts";
import { alpnOfChannel } from "./wire.ts";

interface Traffic {
  connections: number;
  queuedBytes: number;
}

/** Reports traffic metrics per channel. Per-peer figures are in the statistics, to keep label cardinality low. */
export class TrafficMeter {
  readonly #metrics: Metrics;
  readonly #told = new WeakMap<Slot, { readonly sentBytes: number; readonly receivedBytes: number }>();

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
  }

  tell(slots: Iterable<Slot>): void {
    const traffic = new Map<string, Traffic>();
    for (const channel of Object.keys(alpnOfChannel)) traffic.set(channel, { connections: 0, queuedBytes: 0 });
    for (const slot of slots) {
      const sum = traffic.get(slot.channel) as Traffic;
      sum.connections += slot.live === undefined ? 0 : 1;
      sum.queuedBytes += slot.queuedBytes;
      this.countBytes(slot);
    }
    for (const [channel, { connections, queuedBytes }] of traffic) {
      this.#metrics.gauge("revoada_transport_connections", connections, { channel });
      this.#metrics.gauge("revoada_transport_queued_bytes", queuedBytes, { channel });
    }
  }

  /** Counts the bytes of a slot since the last time. Call before dropping it. */
  countBytes(slot: Slot): void {
    const { channel, sentBytes, receivedBytes } = slot;
    const before = this.#told.get(slot) ?? { sentBytes: 0, receivedBytes: 0 };
    this.#told.set(slot, { sentBytes, receivedBytes });
    if (sentBytes > before.sentBytes)
      this.#metrics.count("revoada_transport_sent_bytes_total", sentBytes - before.sentBytes, { channel });
    if (receivedBytes > before.receivedBytes)
      this.#metrics.count("revoada_transport_received_bytes_total", receivedBytes - before.receivedBytes, { channel });
  }
}
