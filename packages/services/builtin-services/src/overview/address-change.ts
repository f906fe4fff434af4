import { isIPv4 } from "node:net";
import { type ServiceHost, type ServiceKey, serviceKey } from "@revoada/fabric";
import { stopAndReset } from "@revoada/host/internal/client";
import { hostOf } from "@revoada/utils";
import { isLocalAddress } from "@revoada/utils/node";

/** Tells the address that a node had when it last knew a leader, while it has another. */
export const formerAddressKey: ServiceKey<() => string | undefined> = serviceKey("revoada.former-address");

/** A node that reaches no member cannot know whether it still is one. */
export function mayBeRemoved({ directory }: Pick<ServiceHost, "directory">): string {
  return `This node may have been removed: run revoada status on another machine. If it is missing or removed there, ${stopAndReset(directory)} here, and join again.`;
}

/** The address at which the node was started. What it advertises may be that of a NAT. */
function boundAddress({ node, transport }: Pick<ServiceHost, "node" | "transport">): string | undefined {
  const hosts = [...transport.listening(), ...(node.advertise === undefined ? node.addresses : [])].map(hostOf);
  return hosts.find((host) => isIPv4(host) && host !== "0.0.0.0");
}

/** Why a node without a quorum must not be told that the other voters may be lost. Undefined if its address is as it was. */
export function addressChange(
  context: Pick<ServiceHost, "node" | "transport" | "service" | "directory">,
): string | undefined {
  const own = boundAddress(context);
  if (own === undefined) return undefined;
  if (!isLocalAddress(own))
    return (
      `This node's address ${own} has changed, or its link is down, and it is waiting for an address. ` +
      "Only a node with the setting interface follows a new one. To check that, run: revoada doctor"
    );
  const former = context.service(formerAddressKey)?.();
  return (
    former &&
    `This node's address has changed from ${former} to ${own}, and it is waiting to find the other voters again. ` +
      `They must be on this network, and follow their addresses too. If that lasts, run revoada health on each of them. ${mayBeRemoved(context)}`
  );
}
