import { distribution } from "../statistics.ts";
import type { BulkResult, PaceResult, Place } from "./orders.ts";

/** One end of a program. Echoes requests, consumes bulk data, and sends both to its peer. */
export interface Endpoint {
  open(): Promise<Place>;
  meet(peers: readonly Place[]): Promise<void>;
  /** Sends an echo request to the first peer. */
  request(payload: Uint8Array): Promise<Uint8Array>;
  /**
   * Sends messages of the given size to the first peer for a fixed time. Resolves with the amount that the peer
   * reports.
   */
  bulk(messageBytes: number, forMs: number): Promise<number>;
}

/** Times a bulk transfer until the peer has acknowledged every byte. */
export async function timedBulk(endpoint: Endpoint, messageBytes: number, forMs: number): Promise<BulkResult> {
  const beganMs = performance.now();
  const bytes = await endpoint.bulk(messageBytes, forMs);
  return { bytes, tookMs: performance.now() - beganMs };
}

/** Sends requests at a fixed rate, which avoids coordinated omission. */
export async function pace(
  endpoint: Endpoint,
  { everyMs, forMs, payloadBytes }: { readonly everyMs: number; readonly forMs: number; readonly payloadBytes: number },
): Promise<PaceResult> {
  const payload = new Uint8Array(payloadBytes).fill(7);
  const latencies: number[] = [];
  let failed = 0;
  const asked: Promise<void>[] = [];
  const ask = async (): Promise<void> => {
    const beganMs = performance.now();
    try {
      await endpoint.request(payload);
      latencies.push(performance.now() - beganMs);
    } catch {
      failed += 1;
    }
  };
  await new Promise<void>((resolve) => {
    const endMs = performance.now() + forMs;
    const timer = setInterval(() => {
      if (performance.now() < endMs) return void asked.push(ask());
      clearInterval(timer);
      resolve();
    }, everyMs);
  });
  await Promise.all(asked);
  const { samples, p50, p99, worst } = distribution(latencies);
  return { requests: samples, failed, p50Ms: p50, p99Ms: p99, worstMs: worst };
}
