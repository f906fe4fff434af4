/**
 * Carries one bit between two machines that share nothing but a host that answers ARP (ADR 0138).
 *
 * A host sends its ARP reply to the hardware address inside the request (RFC 826). So a probe for that host in the name of another machine is
 * answered to that machine. A probe has no sender's IP address, and changes no ARP cache (RFC 5227).
 */
import { run, succeeds } from "./command.ts";
import type { IpSession } from "./ip-session.ts";

export const relayTable = "arp revoada-relay";
/** How long the kernel of the receiver remembers a notice. */
const keptSeconds = 2;

/** The way of a notice: to the machine with this MAC address, through the host with this IPv4 address. */
export interface NoticeRoute {
  readonly mac: string;
  readonly via: string;
}

/** Sends and receives notices. Calls that overlap share their work, because all addresses of a machine move at once. */
export class ArpRelay implements AsyncDisposable {
  readonly #ip: IpSession;
  readonly #sending = new Map<string, Promise<void>>();
  #reading: Promise<string> | undefined;
  #isUsed = false;

  constructor(ip: IpSession) {
    this.#ip = ip;
  }

  /** `unused` is an IPv4 address to which this machine sends no packets. */
  send(route: NoticeRoute, device: string, unused: string): Promise<void> {
    const key = `${route.mac} ${route.via} ${device}`;
    return this.#sending.getOrInsertComputed(key, () =>
      this.#send(route, device, unused).finally(() => this.#sending.delete(key)),
    );
  }

  /** True if a notice has just arrived. The first call only begins to listen. */
  async hasArrived({ mac, via }: NoticeRoute): Promise<boolean> {
    this.#reading ??= run(`nft list set ${relayTable} notices`)
      .catch(() => this.#listen())
      .finally(() => (this.#reading = undefined));
    const listed = (await this.#reading).match(/[\d.]+ \. [\da-f:]+/g);
    return listed?.includes(`${via} . ${mac}`) === true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled([this.#reading, ...this.#sending.values()]);
    if (this.#isUsed) await succeeds(`nft delete table ${relayTable}`);
  }

  /** Neither Node nor `arping` can write such a probe. So the kernel is made to ask for the unused address, and a rule rewrites its request. */
  async #send({ mac, via }: NoticeRoute, device: string, unused: string): Promise<void> {
    const rewrite = `arp saddr ether set ${mac} arp saddr ip set 0.0.0.0 arp daddr ip set ${via}`;
    await this.#setRule(`for-${unused}`, "output", `arp operation request arp daddr ip ${unused} ${rewrite}`);
    await this.#ip.run(() => `neighbor replace ${unused} dev ${device} use`);
    // The kernel would repeat the request when the notice may no longer be true.
    await this.#ip.run(() => `neighbor delete ${unused} dev ${device}`);
  }

  async #listen(): Promise<string> {
    const set = `{ type ipv4_addr . ether_addr; flags dynamic, timeout; timeout ${keptSeconds}s; size 256; }`;
    const rule = "arp operation reply arp daddr ip 0.0.0.0 update @notices { arp saddr ip . arp daddr ether }";
    await this.#setRule("input", "input", rule, `add set ${relayTable} notices ${set}`);
    return "";
  }

  async #setRule(chain: string, hook: "input" | "output", rule: string, declaration = ""): Promise<void> {
    this.#isUsed = true;
    const script = [
      `add table ${relayTable}`,
      declaration,
      `add chain ${relayTable} ${chain} { type filter hook ${hook} priority 0; }`,
      `flush chain ${relayTable} ${chain}`,
      `add rule ${relayTable} ${chain} ${rule}`,
    ];
    await run("nft -f -", `${script.join("\n")}\n`);
  }
}
