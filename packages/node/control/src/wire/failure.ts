import { isFabricError } from "@revoada/fabric";
import { CarriedError } from "../face-errors.ts";

const codePattern = /^[A-Z][A-Z0-9]*(_[A-Z0-9]+)+$/;
const maxCodeLength = 64;
const maxMessageLength = 4_096;

/** An error on the wire: code, message, retryable. */
export type Failure = readonly [code: string, message: string, retryable: boolean];

/** Serializes a `FabricError`. Returns undefined for other errors, whose messages must stay private. */
export function failureOf(error: unknown): Failure | undefined {
  if (!isFabricError(error)) return undefined;
  return [error.code, error.message.slice(0, maxMessageLength), error.retryable];
}

/** Deserializes an error. Returns undefined for malformed fields. */
export function carriedError(fields: readonly unknown[]): CarriedError | undefined {
  const [code, message, retryable] = fields;
  if (typeof code !== "string" || code.length > maxCodeLength || !codePattern.test(code)) return undefined;
  if (typeof message !== "string" || message.length > maxMessageLength || typeof retryable !== "boolean")
    return undefined;
  return new CarriedError(code, message, { retryable });
}
