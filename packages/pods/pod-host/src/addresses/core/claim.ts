import type { LeaseId } from "@revoada/fabric";
import type { NoticeRoute } from "@revoada/pod-network";
import { isAddress } from "./pool.ts";

export const claimKind = "FloatingAddress";
export const maxWitnesses = 7;

/** The `spec` of a `FloatingAddress`: the right of one node to answer for it. It outlives its lease, because a successor needs the witnesses. */
export interface Claim {
  readonly holder: string;
  readonly nodeId: string;
  readonly lease: LeaseId;
  readonly witnesses: readonly string[];
  /** The holder's MAC address, if its only witness answers nothing but ARP. A successor then has to send it a notice. */
  readonly mac?: string;
  /** The holder has stopped answering, so a successor need not probe. */
  readonly released: boolean;
}

/** Undefined for anything malformed. */
export function readClaim(spec: unknown): Claim | undefined {
  const { holder, nodeId, lease, witnesses, mac, released } = (spec ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof holder !== "string" || typeof nodeId !== "string" || !Array.isArray(witnesses)) return undefined;
  if (!Number.isSafeInteger(lease) || (lease as number) < 1) return undefined;
  const valid = witnesses.filter(isAddress).slice(0, maxWitnesses);
  const isMac = typeof mac === "string" && /^[\da-f]{2}(?::[\da-f]{2}){5}$/.test(mac);
  const claim = { holder, nodeId, lease: lease as LeaseId, witnesses: valid, released: released === true };
  return isMac ? { ...claim, mac } : claim;
}

/** How a notice reaches the holder of a claim. Undefined if it needs none. */
export function noticeRouteOf(claim: Claim | undefined): NoticeRoute | undefined {
  const via = claim?.witnesses[0];
  return claim?.mac === undefined || claim.released || via === undefined ? undefined : { mac: claim.mac, via };
}
