import { InvalidValueError, isFabricError } from "@revoada/fabric";
import { FaceProtocolError, OutcomeUnknownError } from "../face-errors.ts";

/** Verbs that are not idempotent: if the response is lost, the outcome is unknown. */
export const writeVerbs: ReadonlySet<string> = new Set(["apply", "delete", "restore", "lease.grant", "lease.revoke"]);

/**
 * Parses an untrusted response. A malformed one throws `RAFT_OUTCOME_UNKNOWN` for writes and `FACE_PROTOCOL` otherwise.
 */
export function parseAnswer<T>(verb: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (!isFabricError(error, "FABRIC_INVALID_VALUE")) throw error;
    const fault = new FaceProtocolError(error.message);
    throw writeVerbs.has(verb) ? new OutcomeUnknownError(verb, { cause: fault }) : fault;
  }
}

/** Parses each item of an untrusted list. */
export function parseItems<T>(value: unknown, path: string, parse: (item: unknown, path: string) => T): readonly T[] {
  if (!Array.isArray(value)) throw new InvalidValueError(path, value, "a list");
  return value.map((item, index) => parse(item, `${path}[${index}]`));
}
