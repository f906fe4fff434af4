import { FabricError } from "@revoada/fabric";
import type { CommandOutcome, Refusal } from "./core/result.ts";
import {
  CatalogCompactedError,
  CatalogDutyHeldError,
  CatalogFencedError,
  CatalogFutureRevisionError,
  CatalogInvalidCommandError,
  CatalogInvalidResultError,
  CatalogInvalidTransactionError,
  CatalogLeaseLimitError,
  CatalogLeaseNotFoundError,
  CatalogReadOnlyError,
  CatalogRestoreSupersededError,
  CatalogTooLargeError,
  LeaseNotLeaderError,
} from "./errors.ts";

/** Converts a refusal to an error. Unknown codes are passed through. */
export function errorOf({ code, message, numbers = [0, 0] }: Refusal): FabricError {
  switch (code) {
    case "CATALOG_READ_ONLY":
      return new CatalogReadOnlyError();
    case "CATALOG_TOO_LARGE":
      return new CatalogTooLargeError(message);
    case "CATALOG_INVALID_TRANSACTION":
      return new CatalogInvalidTransactionError(message);
    case "CATALOG_COMPACTED":
      return new CatalogCompactedError(...numbers);
    case "CATALOG_FUTURE_REVISION":
      return new CatalogFutureRevisionError(...numbers);
    case "CATALOG_INVALID_COMMAND":
      return new CatalogInvalidCommandError(message);
    case "CATALOG_RESTORE_SUPERSEDED":
      return new CatalogRestoreSupersededError();
    case "CATALOG_LEASE_NOT_FOUND":
      return new CatalogLeaseNotFoundError(message);
    case "CATALOG_LEASE_LIMIT":
      return new CatalogLeaseLimitError(message);
    case "CATALOG_DUTY_HELD":
      return new CatalogDutyHeldError(message);
    case "CATALOG_FENCED":
      return new CatalogFencedError(message);
    case "RAFT_NOT_LEADER":
      return new LeaseNotLeaderError(message);
    default:
      return new FabricError(code, message);
  }
}

/** The error for a result that does not belong to its command. */
export function unexpected(outcome: CommandOutcome): CatalogInvalidResultError {
  return new CatalogInvalidResultError(`unexpected command result of type ${outcome.type}`);
}
