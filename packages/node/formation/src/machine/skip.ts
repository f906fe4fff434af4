import { InvalidValueError, type StoreTransaction, type SubMachine } from "@revoada/fabric";
import { encodeCanonical, openMessage } from "../codec.ts";
import { settle } from "./result.ts";

/** More than a survivor can have missed. The number is part of the command `skip`. */
const skippedRevisions = 1_000_000_000;

/** The body of the command `timedSkip`. */
export function encodeTimedSkip(wallMs: number): Uint8Array {
  return encodeCanonical({ version: 1, wallMs: Math.max(0, Math.floor(wallMs)) });
}

function decodeTimedSkip(body: Uint8Array): number {
  const fields = openMessage(body, "skip");
  const wallMs = fields.number("wallMs");
  fields.finish();
  if (!Number.isSafeInteger(wallMs)) throw new InvalidValueError(fields.at("wallMs"), wallMs, "a whole number");
  return wallMs;
}

/** Applies `timedSkip`, or without a body `skip`. */
export function applySkip(transaction: StoreTransaction, catalog: SubMachine, body?: Uint8Array): Uint8Array {
  return settle(() => {
    const wallMs = body && decodeTimedSkip(body);
    return {
      result: { ok: true, generation: 0, height: 0 },
      write: () => catalog.skipRevisions?.(transaction, skippedRevisions, wallMs),
    };
  });
}
