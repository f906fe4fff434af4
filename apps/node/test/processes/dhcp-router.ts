/** The router of the guests as a home has it: dnsmasq hands out addresses, the gateway and the name server, and dhclient takes them. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Machine } from "@revoada/runtime-cri/unstable/testing";
import type { DebianGuest } from "./debian-guest.ts";

/** A /24 by its first three numbers, and the router's own last number. */
export interface Lan {
  readonly prefix: string;
  readonly gateway: number;
}

/** Resolves to the router itself, so that a client can tell which one has answered. */
export const routerName = "router.home.arpa";

/** Real leases are renewed after hours. Here a client asks its server every 3 s, and any server after 6 s without an answer. */
const renewals = ["--dhcp-option=option:T1,3", "--dhcp-option=option:T2,6"];

/** Starts the DHCP client of a guest, and resolves once it has its address. */
export function askForAddress(guest: DebianGuest): Promise<unknown> {
  return guest.run(`printf 'initial-interval 1;\\nbackoff-cutoff 2;\\ntimeout 600;\\n' >>/etc/dhcp/dhclient.conf
    dhclient eth0 </dev/null >/dev/null 2>&1`);
}

export class DhcpRouter {
  readonly #machine: Machine;
  readonly #leases: string;
  #lan: Lan | undefined;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.#leases = join(machine.directory, "reservations");
  }

  /** Takes the place of the present router, of whose leases it knows nothing. `hosts` is as for {@link reserve}. */
  async install(lan: Lan, hosts: Readonly<Record<number, number>>): Promise<void> {
    const machine = this.#machine;
    const own = `${lan.prefix}.${lan.gateway}`;
    if (this.#lan !== undefined) await machine.signalService("dnsmasq", "KILL");
    this.#lan = lan;
    this.#write(hosts);
    await machine.run("sh", "-ec", `ip -4 address flush hub; ip address add ${own}/24 dev hub`);
    await machine.startService("dnsmasq", [
      ...["dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--user=root", "--log-facility=-", "--pid-file="],
      ...["--interface=hub", "--no-resolv", "--no-hosts", `--host-record=${routerName},${own}`, "--leasefile-ro"],
      ...["--dhcp-authoritative", `--dhcp-range=${lan.prefix}.0,static,2m`, `--dhcp-hostsfile=${this.#leases}`],
      ...renewals,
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
