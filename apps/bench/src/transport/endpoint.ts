import type { Place } from "../layers.ts";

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
