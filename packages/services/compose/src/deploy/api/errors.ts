/** The errors that every part of the deployer makes. */
import { FabricError } from "@revoada/fabric";

export function refusal(why: string): FabricError {
  return new FabricError("COMPOSE_REFUSED", `nothing was changed: ${why}`);
}

/** Makes the error of an operation from its cause. */
export type Failure = (why: string) => FabricError;
