import { FabricError } from "@revoada/fabric";
import { describeValue } from "@revoada/fabric/internal";

/** A seed, or the name of a source, that cannot be understood. */
export class DiscoverySourceError extends FabricError {
  constructor(value: unknown, expected: string) {
    super("DISCOVERY_INVALID_SOURCE", `expected ${expected}, got ${describeValue(value)}`);
  }
}
