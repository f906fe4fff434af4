import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";

/** The machine's addresses, without the links of the pod network and floating addresses, on which peers cannot rely. */
export function ownInterfaces(): readonly NetworkInterfaceInfo[] {
  return Object.entries(networkInterfaces()).flatMap(([label, all = []]) => (/^revoada|:rv$/.test(label) ? [] : all));
}
