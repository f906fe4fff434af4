import { type ChainVerdict, FabricError } from "@revoada/fabric";

/** A violated invariant. The seed reproduces it. */
export class InvariantViolation extends FabricError {
  readonly invariant: string;

  constructor(invariant: string, message: string) {
    super("SIMULATION_INVARIANT_BROKEN", `${invariant}: ${message}`);
    this.invariant = invariant;
  }
}

/** Throws {@link InvariantViolation} unless `holds`. */
export function require(holds: boolean, invariant: string, message: () => string): void {
  if (!holds) throw new InvariantViolation(invariant, message());
}

/** Throws {@link InvariantViolation} for a chain that does not verify. */
export function requireVerified(verdict: ChainVerdict): void {
  if (verdict.ok) return;
  const { reason, height, message } = verdict.fault;
  throw new InvariantViolation("chain-verifies", `${reason} at ${height}: ${message}`);
}
