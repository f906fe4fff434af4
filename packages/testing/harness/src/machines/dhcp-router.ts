/** The router of the guests as a home has it: dnsmasq hands out addresses, the gateway and the name server, and dhclient takes them. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { DebianGuest } from "./debian-guest.ts";
import type { Machine } from "./machine.ts";

/** A /24 by its first three numbers, and the router's own last number. */
export interface RouterLan {
  readonly prefix: string;
  readonly gateway: number;
}

/** Resolves to the router itself, so that a client can tell which one has answered. */
export const routerName = "router.home.arpa";

/** The settings of a {@link DhcpRouter}. */
export interface DhcpOptions {
  /** Real leases are renewed after hours. Here a client asks its server this often, and any server after twice the time without an answer. Default: 3. */
  readonly renewalSeconds?: number;
  /** Further names that resolve to the router, as of servers that it stands in for. */
  readonly names?: readonly string[];
}

/** Starts the DHCP client of a guest, and resolves once it has its address. */
export function askForAddress(guest: DebianGuest): Promise<unknown> {
  return guest.run(`printf 'initial-interval 1;\\nbackoff-cutoff 2;\\ntimeout 600;\\n' >>/etc/dhcp/dhclient.conf
    dhclient eth0 </dev/null >/dev/null 2>&1`);
}

/** dnsmasq on the router of `GuestMachines`. */
export class DhcpRouter {
  readonly #machine: Machine;
  readonly #options: DhcpOptions;
  readonly #leases: string;
  #lan: RouterLan | undefined;

  constructor(machine: Machine, options: DhcpOptions = {}) {
    this.#machine = machine;
    this.#options = options;
    this.#leases = join(machine.directory, "reservations");
  }

  /** Takes the place of the present router, of whose leases it knows nothing. `hosts` is as for {@link reserve}. */
  async install(lan: RouterLan, hosts: Readonly<Record<number, number>>): Promise<void> {
    const machine = this.#machine;
    const { renewalSeconds = 3, names = [] } = this.#options;
    const own = `${lan.prefix}.${lan.gateway}`;
    if (this.#lan !== undefined) await machine.signalService("dnsmasq", "KILL");
    this.#lan = lan;
    this.#write(hosts);
    await machine.run("sh", "-ec", `ip -4 address flush hub; ip address add ${own}/24 dev hub`);
    await machine.startService("dnsmasq", [
      ...["dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--user=root", "--log-facility=-", "--pid-file="],
      ...["--interface=hub", "--no-resolv", "--no-hosts", "--leasefile-ro"],
      ...[routerName, ...names].map((name) => `--host-record=${name},${own}`),
      ...["--dhcp-authoritative", `--dhcp-range=${lan.prefix}.0,static,2m`, `--dhcp-hostsfile=${this.#leases}`],
      ...[`--dhcp-option=option:T1,${renewalSeconds}`, `--dhcp-option=option:T2,${2 * renewalSeconds}`],
    ]);
  }

  /** The last number of each guest's address, by the `host` of its wiring. A guest that is left out gets none. */
  async reserve(hosts: Readonly<Record<number, number>>): Promise<void> {
    this.#write(hosts);
    await this.#machine.signalService("dnsmasq", "HUP");
  }

  #write(hosts: Readonly<Record<number, number>>): void {
    const lines = Object.entries(hosts).map(([host, last]) => `02:00:00:00:00:${host},${this.#lan?.prefix}.${last}\n`);
    writeFileSync(this.#leases, lines.join(""));
  }
}
