import type { Membership } from "@revoada/fabric";
import { isLocalAddress } from "@revoada/fabric/node";
import { encodePublicAddress, publicAddressKey } from "@revoada/fabric/unstable/paths";

/** Tells faces and other nodes where visitors reach this one. */
export function announcePublicAddress(gossip: Membership, address: string | undefined): void {
  if (address === undefined || address === "none") return;
  gossip.set(publicAddressKey, encodePublicAddress({ address, isBehindNat: !isLocalAddress(address) }));
}
