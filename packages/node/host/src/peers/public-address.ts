import type { Membership } from "@revoada/fabric";
import { encodePublicAddress, publicAddressKey } from "@revoada/utils";
import { isLocalAddress } from "@revoada/utils/node";

/** Tells faces and other nodes where visitors reach this one. */
export function announcePublicAddress(gossip: Membership, address: string | undefined): void {
  if (address === undefined || address === "none") return;
  gossip.set(publicAddressKey, encodePublicAddress({ address, isBehindNat: !isLocalAddress(address) }));
}
