import { createSocket } from "node:dgram";
import { once } from "node:events";
import { isIPv4 } from "node:net";
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { ignore } from "@revoada/fabric/internal/util";

/** The machine's addresses, without the links of the pod network and floating addresses, on which peers cannot rely. */
export function ownInterfaces(): readonly NetworkInterfaceInfo[] {
  return Object.entries(networkInterfaces()).flatMap(([label, all = []]) => (/^revoada|:rv$/.test(label) ? [] : all));
}

/** False for an address that a NAT translates to one of this machine's. */
export function isLocalAddress(address: string): boolean {
  if (address.startsWith("127.")) return true;
  return Object.values(networkInterfaces()).some((all = []) => all.some((one) => one.address === address));
}

/**
 * Where the packets for an address of this machine arrive. A one-to-one NAT translates the source of the machine's own packets too, so behind one
 * it is the source of the route to the outer address. Connecting a UDP socket finds that, and sends nothing.
 */
export async function arrivalAddressOf(address: string): Promise<string> {
  if (!isIPv4(address) || isLocalAddress(address)) return address;
  await using socket = createSocket("udp4");
  socket.connect(9, address);
  return await once(socket, "connect").then(
    () => socket.address().address,
    ignore("without a route no reply leaves", address),
  );
}
