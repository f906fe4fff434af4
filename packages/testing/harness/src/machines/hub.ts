import { execFileSync } from "node:child_process";
import { Machine } from "./machine.ts";

/** How a machine appears on the network of a {@link Hub}. */
export interface Attachment {
  /** In a /24. */
  readonly address: string;
  /** Keeps the ARP caches of its peers valid through a reboot. Default: a random one. */
  readonly mac?: string;
  /** Default: no default route. */
  readonly gateway?: string;
}

/** A machine with the bridge `hub`, which is the switch of the others. It forwards nothing to other networks. */
export class Hub extends Machine {
  /** Its own address on the bridge, in a /24. */
  readonly address: string;

  constructor(directory: string, address: string) {
    super(directory);
    this.address = address;
  }

  /** Powers it on, and makes the bridge. */
  async start(): Promise<void> {
    await this.powerOn();
    // Without a MAC address of its own, a bridge takes that of a port, and changes it as ports come and go.
    const mac = `02:00:00:00:00:${Number(this.address.split(".")[3]).toString(16).padStart(2, "0")}`;
    await this.run(
      "sh",
      "-ec",
      `ip link add hub address ${mac} up type bridge; ip address add ${this.address}/24 dev hub`,
    );
  }

  /** The name of the bridge's port that leads to the network namespace of this process. */
  portOf(pid: number): string {
    return `port${pid}`;
  }

  /** Gives the network namespace of a process its `eth0`, which is still down. */
  addCable(pid: number): void {
    const cable = `ip link add ${this.portOf(pid)} master hub up type veth peer eth0 netns ${pid}`;
    // Only the network namespace is entered, because the pid is the host's.
    execFileSync("nsenter", [`--target=${this.pid}`, "--net", ...cable.split(" ")]);
  }

  /** Powers a machine on, and connects it. */
  async boot(machine: Machine, { address, mac, gateway }: Attachment): Promise<void> {
    await machine.powerOn();
    this.addCable(machine.pid);
    await machine.run(
      "sh",
      "-ec",
      `ip link set eth0 ${mac === undefined ? "" : `address ${mac}`} up; ip address add ${address}/24 dev eth0
      ${gateway === undefined ? "" : `ip route add default via ${gateway}`}`,
    );
  }

  /** Passes the frames of a cable, or drops them. Its link stays up, as when a switch further on fails. */
  async setConnected(pid: number, isConnected: boolean): Promise<void> {
    await this.run("ip", "link", "set", this.portOf(pid), ...(isConnected ? ["master", "hub"] : ["nomaster"]));
  }
}
