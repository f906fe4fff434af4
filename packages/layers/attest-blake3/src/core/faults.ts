import { type ChainFault, isFabricError } from "@revoada/fabric";
import { ChainInvalidError } from "../errors.ts";

/** Throws `CHAIN_INVALID` with a fault. */
export function refuse(reason: ChainFault["reason"], height: number, message: string): never {
  throw new ChainInvalidError({ reason, height, message });
}

/** The fault for an error during verification. Any other error counts as `malformed`, because a verdict must always be reached. */
export function faultOf(error: unknown, height: number): ChainFault {
  if (error instanceof ChainInvalidError) return error.fault;
  return { reason: "malformed", height, message: error instanceof Error ? error.message : "unknown cause" };
}

/** Runs a decoder and adds the height to errors about form or version. */
export function decodingAt<T>(height: number, malformed: ChainFault["reason"], decodeRecord: () => T): T {
  try {
    return decodeRecord();
  } catch (error) {
    if (isFabricError(error, "ATTEST_NOT_CANONICAL", "ATTEST_UNKNOWN_VERSION")) {
      const reason = error.code === "ATTEST_UNKNOWN_VERSION" ? "unknown-version" : malformed;
      throw new ChainInvalidError({ reason, height, message: error.message }, { cause: error });
    }
    throw error;
  }
}
