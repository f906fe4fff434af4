import type { Protocol } from "../seams/transport.ts";

/** The wire form of an error. */
export interface Failure {
  readonly code: string;
  readonly message: string;
  readonly retryable: boolean;
}

/** A frame between two transports. Ids are unique per connection. */
export type Frame =
  | { readonly type: "message"; readonly protocol: Protocol; readonly payload: Uint8Array }
  | { readonly type: "request"; readonly id: number; readonly protocol: Protocol; readonly payload: Uint8Array }
  | { readonly type: "response"; readonly id: number; readonly payload: Uint8Array }
  | { readonly type: "failure"; readonly id: number; readonly failure: Failure }
  | { readonly type: "stream-open"; readonly id: number; readonly protocol: Protocol }
  | { readonly type: "stream-accepted"; readonly id: number }
  | { readonly type: "stream-refused"; readonly id: number; readonly failure: Failure }
  | { readonly type: "stream-data"; readonly id: number; readonly payload: Uint8Array }
  | { readonly type: "stream-credit"; readonly id: number; readonly bytes: number }
  | { readonly type: "stream-end"; readonly id: number }
  | { readonly type: "stream-abort"; readonly id: number }
  /** Sent by the kernel when the connection closes. No frames follow. */
  | { readonly type: "fin" };

/** Per-message overhead, so that queues of empty messages are bounded too. */
const overheadBytes = 32;

/** Bytes that a message takes up in a queue. */
export function messageBytes(payload: Uint8Array): number {
  return overheadBytes + payload.length;
}

/** Bytes that a frame takes up in a queue. */
export function frameBytes(frame: Frame): number {
  return "payload" in frame ? messageBytes(frame.payload) : overheadBytes;
}
