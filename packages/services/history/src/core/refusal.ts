import { FabricError } from "@revoada/fabric";

/** Ends a request that has changed nothing. */
export function refuse(message: string): never {
  throw new FabricError("HISTORY_REFUSED", message);
}
