import type { LeaseId } from "@revoada/fabric";
import { isAddress } from "./pool.ts";

export const claimKind = "FloatingAddress";
export const maxWitnesses = 7;

/** The `spec` of a `FloatingAddress`: the right of one node to answer for it. It outlives its lease, because a successor needs the witnesses. */
export interface Claim {
  readonly holder: string;
  readonly nodeId: string;
  readonly lease: LeaseId;
  readonly witnesses: readonly string[];
  /** The holder has stopped answering, so a successor need not probe. */
  readonly released: boolean;
}

/** Undefined for anything malformed. */
export function readClaim(spec: unknown): Claim | undefined {
  const { holder, nodeId, lease, witnesses, released } = (spec ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof holder !== "string" || typeof nodeId !== "string" || !Array.isArray(witnesses)) return undefined;
  if (!Number.isSafeInteger(lease) || (lease as number) < 1) return undefined;
  const valid = witnesses.filter(isAddress).slice(0, maxWitnesses);
  return { holder, nodeId, lease: lease as LeaseId, witnesses: valid, released: released === true };
}
