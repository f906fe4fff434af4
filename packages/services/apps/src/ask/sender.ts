/** Sends the requests that the leader asks this node for. */
import { BlockList, isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { unlessCode, visitorPorts } from "@revoada/utils";
import { ownInterfaces } from "@revoada/utils/node";
import { type Reply, type Request, send } from "../visit/request.ts";

const maxPortAttempts = 8;

export interface Errand extends Request {
  /** `proxy`: at an address of the cluster. `pod`: one on the node that sends. */
  readonly to: "proxy" | "pod";
  /** True to take a visitor's way also to an address that is on no link of the node. */
  readonly isVisitor?: boolean | undefined;
}

export interface Result {
  /** Absent if the address is not this node's to ask. */
  readonly reply?: Reply | undefined;
  /** True if the request has left the machine as it was addressed. Otherwise the node's own rules may have taken it straight to a pod. */
  readonly isFromOutside?: boolean | undefined;
}

export function isWithin(address: string, cidrs: readonly (string | null)[]): boolean {
  const subnets = new BlockList();
  for (const [base = "", bits] of cidrs.map((cidr) => cidr?.split("/") ?? []))
    if (isIPv4(base) && /^([12]?\d|3[012])$/.test(bits ?? "")) subnets.addSubnet(base, Number(bits));
  return isIPv4(address) && subnets.check(address);
}

export class Sender {
  #portsUsed = 0;

  async send(errand: Errand, signal: AbortSignal): Promise<Result> {
    const { address, to } = errand;
    const interfaces = Object.entries(networkInterfaces());
    const isLocal = interfaces.some(([, all]) => all?.some((one) => one.address === address));
    if (to === "pod") {
      // A pod's status can name any address.
      const bridges = interfaces.flatMap(([label, all = []]) => (label.startsWith("revoada") ? all : []));
      const isOwn =
        isLocal ||
        isWithin(
          address,
          bridges.map(({ cidr }) => cidr),
        );
      return isOwn ? { reply: await send(errand, { signal }) } : {};
    }
    const isOnLink = isWithin(
      address,
      ownInterfaces().map(({ cidr }) => cidr),
    );
    const reply =
      !isLocal && (isOnLink || errand.isVisitor === true) ? await this.#sendFromOutside(errand, signal) : undefined;
    return reply === undefined ? { reply: await send(errand, { signal }) } : { reply, isFromOutside: true };
  }

  /** Undefined if this daemon may not use the ports, or finds none free. */
  async #sendFromOutside(request: Request, signal: AbortSignal): Promise<Reply | undefined> {
    for (let attempt = 0; attempt < maxPortAttempts; attempt += 1) {
      const localPort = visitorPorts.first + (this.#portsUsed % visitorPorts.count);
      this.#portsUsed += 1;
      const reply = await send(request, { signal, localPort }).catch(
        unlessCode("EADDRINUSE", "EADDRNOTAVAIL", "EACCES"),
      );
      if (reply !== undefined) return reply;
    }
    return undefined;
  }
}
