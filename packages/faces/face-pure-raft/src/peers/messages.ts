import { decodeWire, FaceProtocolError } from "@revoada/control/internal";
import type { Protocol } from "@revoada/fabric";

/** The protocol by which nodes call each other's faces. */
export const faceProtocol: Protocol = { name: "/revoada/face/1", channel: "bulk" };

/** Splits a message into its type and unvalidated fields. Throws `FACE_PROTOCOL`. */
export function openMessage(bytes: Uint8Array): { readonly type: string; readonly rest: readonly unknown[] } {
  const value = decodeWire(bytes, (reason) => new FaceProtocolError(reason));
  const [type, ...rest] = Array.isArray(value) ? (value as readonly unknown[]) : [];
  if (typeof type !== "string") throw new FaceProtocolError("a message without type");
  return { type, rest };
}
