import { FabricError } from "@revoada/fabric";

export function refusal(why: string): FabricError {
  return new FabricError("COMPOSE_REFUSED", `nothing was changed: ${why}`);
}
