import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";

/** The machine's addresses, without the links of the pod network and floating addresses, on which peers cannot rely. */
export function ownInterfaces(): readonly NetworkInterfaceInfo[] {
  return Object.entries(networkInterfaces()).flatMap(([label, all = []]) => (/^revoada|:rv$/.test(label) ? [] : all));
}

/** False for an address that a NAT translates to one of this machine's. */
export function isLocalAddress(address: string): boolean {
  if (address.startsWith("127.")) return true;
  return Object.values(networkInterfaces()).some((all = []) => all.some((one) => one.address === address));
}
