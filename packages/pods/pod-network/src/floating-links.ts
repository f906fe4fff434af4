import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { setImmediate } from "node:timers/promises";
import { ignore } from "@revoada/utils";
import { ArpRelay, type NoticeRoute, relayTable } from "./arp-relay.ts";
import { attempt, commandFailure, run, succeeds } from "./command.ts";
import { contains, isAddress, parseCidr } from "./core/ipv4.ts";
import { readWildcardPorts } from "./host-listeners.ts";
import { IpSession } from "./ip-session.ts";

/** `networkInterfaces()` lists an address under its label, whose end tells a floating address from the node's own. */
export const floatingSuffix = ":rv";
const noMac = "00:00:00:00:00:00";
const muteTable = "arp revoada-handover";

/** Removes all floating addresses of this host, and their rules for ARP. */
export async function removeFloatingAddresses(): Promise<void> {
  await succeeds(`ip -4 address flush label *${floatingSuffix}`);
  for (const table of [muteTable, relayTable]) await succeeds(`nft delete table ${table}`);
}

/** Puts addresses with a lifetime on the host's links, and speaks ARP for them. Methods reject with `NETWORK_COMMAND_FAILED`. */
export class FloatingLinks implements AsyncDisposable {
  readonly #ip = new IpSession();
  readonly #relay = new ArpRelay(this.#ip);
  #own: readonly (NetworkInterfaceInfo & { readonly device: string })[] = [];
  /** Asked many times a second for each address, and emptied at each refresh. */
  readonly #devices = new Map<string, string | undefined>();
  #turn: Promise<void> = Promise.resolve();
  #hasMuted = false;

  /** Why this host cannot hold addresses; undefined if it can. */
  static async whyUnusable(): Promise<string | undefined> {
    if (process.platform !== "linux" || process.getuid?.() !== 0) return "floating addresses need root on Linux";
    if (!(await succeeds("ip -Version"))) return "ip is not installed: install iproute2";
    const version = await run("arping -V").catch(ignore("reported as not installed", ""));
    return version.includes("iputils") ? undefined : "the arping of iputils is not installed: install iputils-arping";
  }

  /** Reads the host's own addresses again. Links without a carrier are left out. */
  refresh(): void {
    this.#own = Object.entries(networkInterfaces())
      .filter(([label]) => !label.startsWith("revoada") && !label.endsWith(floatingSuffix))
      .flatMap(([label, entries = []]) => entries.map((one) => ({ ...one, device: label.replace(/:.*/, "") })))
      .filter(({ family }) => family === "IPv4");
    this.#devices.clear();
  }

  isOwn(address: string): boolean {
    return this.#own.some((one) => one.address === address);
  }

  isUp(device: string): boolean {
    return this.#own.some((one) => one.device === device);
  }

  /** False for a tunnel, on which no address can be probed or announced. */
  hasArp(device: string): boolean {
    return this.macOf(device) !== undefined;
  }

  /** The MAC address of a link that is up. */
  macOf(device: string): string | undefined {
    return this.#own.find((one) => one.device === device && one.mac !== noMac)?.mac;
  }

  /** The host's own addresses on links with ARP, as in `192.0.2.11/24`. */
  subnets(): readonly string[] {
    return this.#own.flatMap(({ mac, cidr }) => (mac === noMac ? [] : (cidr ?? [])));
  }

  /** The link whose subnet has the address. */
  deviceOf(address: string): string | undefined {
    if (this.#devices.has(address)) return this.#devices.get(address);
    const device = this.#own.find(({ cidr }) => {
      const subnet = parseCidr(cidr);
      return subnet !== undefined && isAddress(address) && contains(subnet, address);
    })?.device;
    this.#devices.set(address, device);
    return device;
  }

  async gatewayOf(device: string): Promise<string | undefined> {
    return /via ([\d.]+) /.exec(await run(`ip -4 route show default dev ${device}`))?.[1];
  }

  /** The TCP ports that answer at any address of the host. With `wanted`, which is far cheaper, only those of them. */
  wildcardPorts(wanted?: readonly number[]): Promise<readonly number[]> {
    return readWildcardPorts(wanted);
  }

  /** Adds or renews an address. `seconds` is asked for the lifetime at the last moment; if it is below 1, nothing changes and the result is false. */
  put(address: string, device: string, seconds: () => number): Promise<boolean> {
    // A label has at most 15 characters, and older versions of `ip` want it to begin with the link's name.
    const label = device.slice(0, 15 - floatingSuffix.length) + floatingSuffix;
    return this.#ip.run(() => {
      const lifetime = seconds();
      if (lifetime < 1) return undefined;
      return `address replace ${address}/32 dev ${device} label ${label} valid_lft ${lifetime} preferred_lft ${lifetime}`;
    });
  }

  async remove(address: string): Promise<void> {
    await this.#ip.run(() => `address flush to ${address}/32 label *${floatingSuffix}`);
  }

  /** Sends no ARP for the address for this long, while packets for it are still served. 0 ends that. False if the kernel cannot filter ARP. */
  mute(address: string, seconds: number): Promise<boolean> {
    if (seconds === 0) return succeeds(`nft delete element ${muteTable} muted { ${address} }`);
    this.#hasMuted = true;
    const script = [
      `add table ${muteTable}`,
      `add set ${muteTable} muted { type ipv4_addr; flags timeout; }`,
      `add chain ${muteTable} output { type filter hook output priority 0; }`,
      `flush chain ${muteTable} output`,
      `add rule ${muteTable} output arp saddr ip @muted drop`,
      `add element ${muteTable} muted { ${address} timeout ${seconds}s }`,
    ];
    return run("nft -f -", `${script.join("\n")}\n`).then(() => true, ignore("the failure is the answer", false));
  }

  /** Sends a gratuitous ARP request, and makes this host forget the former holder too. */
  async announce(address: string, device: string): Promise<void> {
    await this.#arping("-U", address, device);
    // Linux ignores the announcement of the next holder while the address lingers here. Probes would then go to the former one, which may be dead.
    await this.#ip
      .run(() => `neighbor flush to ${address} dev ${device}`)
      .catch(ignore("the next announcement repeats it"));
  }

  /** An ARP probe (RFC 5227). Resolves with the MAC address of another host that has the address, or with undefined after a second. */
  probe(address: string, device: string): Promise<string | undefined> {
    return this.#arping("-D", address, device);
  }

  /** True if the address is this host's, or answers an ordinary ARP request within a second. */
  async reaches(address: string, device: string): Promise<boolean> {
    return this.isOwn(address) || (await this.#arping("-f", address, device)) !== undefined;
  }

  /** Signals a machine that this one may not reach, through a host that answers ARP for both. This one must send no packets to `unused`. */
  sendNotice(route: NoticeRoute, device: string, unused: string): Promise<void> {
    return this.#relay.send(route, device, unused);
  }

  /** True if another machine has sent a notice within the last two seconds. The first call only begins to listen. */
  hasNotice(route: NoticeRoute): Promise<boolean> {
    return this.#relay.hasArrived(route);
  }

  /** Addresses stay until their lifetime ends. Remove the muted ones first. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ip[Symbol.asyncDispose]();
    await this.#relay[Symbol.asyncDispose]();
    if (this.#hasMuted) await succeeds(`nft delete table ${muteTable}`);
  }

  async #arping(mode: string, address: string, device: string): Promise<string | undefined> {
    // One start per turn of the event loop, however many addresses move at once: each may need a new shell.
    await (this.#turn = this.#turn.then(() => setImmediate()));
    const words = ["arping", mode, "-c", "1", "-w", "1", "-I", device, address];
    const { status, stdout, stderr } = await attempt(words, { timeoutMs: 5_000 });
    // The exit status does not tell silence from a probe that was never sent.
    if (/^Sent [1-9]/m.test(stdout)) return /\[([\dA-F:]+)\]/i.exec(stdout)?.[1]?.toLowerCase();
    throw commandFailure(`arping on ${device} failed: ${(stderr || stdout).trim() || `status ${status}`}`);
  }
}
