import { FabricError } from "@revoada/fabric";
import { describeValue } from "@revoada/fabric/internal";

/** An invalid option. */
export class DiscoveryOptionsError extends FabricError {
  constructor(option: string, value: unknown, expected: string) {
    super("DISCOVERY_INVALID_OPTIONS", `${option}: expected ${expected}, got ${describeValue(value)}`);
  }
}

/** libp2p cannot listen on the configured address. */
export class DiscoveryListenError extends FabricError {
  constructor(addresses: readonly string[], cause: unknown) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    super("DISCOVERY_LISTEN_FAILED", `libp2p cannot listen on ${addresses.join(", ")}: ${reason}`, { cause });
  }
}
