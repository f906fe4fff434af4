import { stablePort } from "@revoada/harness";
import type { DaemonHost } from "@revoada/harness/daemons";
import { attempt, noteEnding } from "../leftovers.ts";
import { command, missing } from "./host.ts";

/** The network that connects the daemons. */
export interface Network extends Disposable {
  readonly describe: string;
  /** The launcher and listen address of a daemon. */
  hostOf(index: number): DaemonHost;
  /** The address at which a daemon listens. */
  addressOf(index: number): { readonly host: string; readonly port: number };
  /** An address of this process that every daemon can reach. */
  readonly here: string;
  /** Replaces the rules that drop incoming packets. */
  drop(rules: readonly Drop[]): void;
  /** The number of packets that the current rules have dropped at a daemon. */
  dropped(index: number): number;
}

/** Drops incoming packets at `to`, optionally only those of `from` or a share of them. */
export interface Drop {
  readonly to: number;
  readonly from?: readonly number[];
  /** In per cent; all by default. */
  readonly share?: number;
}

const port = 7400;

/** A namespace with an address of its own for each daemon, all on one bridge of this host. */
class Namespaces implements Network {
  readonly describe: string;
  readonly #count: number;
  readonly #tag = `rvc${process.pid}`;
  // Derive the subnet from the pid, so that concurrent runs do not collide.
  readonly #prefix = `10.98.${process.pid % 250}`;
  readonly #forget: () => void;

  constructor(count: number) {
    this.#count = count;
    this.describe = `${count} network namespaces on a bridge`;
    this.#forget = noteEnding(() => this.#remove());
    const bridge = `${this.#tag}b`;
    command("ip", ["link", "add", bridge, "type", "bridge"]);
    command("ip", ["addr", "add", `${this.here}/24`, "dev", bridge]);
    command("ip", ["link", "set", bridge, "up"]);
    for (let index = 0; index < count; index += 1) this.#add(index, bridge);
  }

  get here(): string {
    return `${this.#prefix}.254`;
  }

  hostOf(index: number): DaemonHost {
    return {
      // `ip netns exec` would hide the cgroup mounts.
      launcher: ["nsenter", `--net=/run/netns/${this.#name(index)}`],
      listen: `${this.#address(index)}:${port}`,
    };
  }

  addressOf(index: number): { readonly host: string; readonly port: number } {
    return { host: this.#address(index), port };
  }

  drop(rules: readonly Drop[]): void {
    for (let index = 0; index < this.#count; index += 1) {
      const lines = rules.filter(({ to }) => to === index).map((rule) => `    ${this.#ruleOf(rule)}\n`);
      const chain = `  chain in {\n    type filter hook input priority 0;\n${lines.join("")}  }\n`;
      const table = `table inet chaos {}\ndelete table inet chaos\ntable inet chaos {\n${chain}}\n`;
      command("ip", ["netns", "exec", this.#name(index), "nft", "-f", "-"], table);
    }
  }

  dropped(index: number): number {
    const table = command("ip", ["netns", "exec", this.#name(index), "nft", "list", "table", "inet", "chaos"]);
    return [...table.matchAll(/counter packets (\d+)/g)].reduce((sum, [, packets]) => sum + Number(packets), 0);
  }

  [Symbol.dispose](): void {
    this.#forget();
    this.#remove();
  }

  #ruleOf({ from, share }: Drop): string {
    const sources = from?.map((index) => this.#address(index)).join(", ");
    return [
      ...(sources === undefined ? [] : [`ip saddr { ${sources} }`]),
      ...(share === undefined ? [] : [`iifname "eth0" numgen random mod 100 < ${share}`]),
      "counter drop",
    ].join(" ");
  }

  #name(index: number): string {
    return `${this.#tag}-${index + 1}`;
  }

  #address(index: number): string {
    return `${this.#prefix}.${index + 1}`;
  }

  #add(index: number, bridge: string): void {
    const name = this.#name(index);
    const outer = `${this.#tag}v${index + 1}`;
    command("ip", ["netns", "add", name]);
    command("ip", ["link", "add", outer, "type", "veth", "peer", "name", "eth0", "netns", name]);
    command("ip", ["link", "set", outer, "master", bridge, "up"]);
    command("ip", ["-n", name, "addr", "add", `${this.#address(index)}/24`, "dev", "eth0"]);
    command("ip", ["-n", name, "link", "set", "lo", "up"]);
    command("ip", ["-n", name, "link", "set", "eth0", "up"]);
  }

  /** Supervisors and their programs outlive a daemon that is killed when the run is interrupted. */
  #killAll(index: number): void {
    for (const pid of command("ip", ["netns", "pids", this.#name(index)]).match(/\d+/g) ?? [])
      attempt(() => process.kill(Number(pid), "SIGKILL"));
  }

  #remove(): void {
    for (let index = 0; index < this.#count; index += 1) {
      attempt(
        () => this.#killAll(index),
        () => command("ip", ["link", "del", `${this.#tag}v${index + 1}`]),
        () => command("ip", ["netns", "del", this.#name(index)]),
      );
    }
    attempt(() => command("ip", ["link", "del", `${this.#tag}b`]));
  }
}

/** All daemons on loopback, without packet filtering. */
function loopback(ports: readonly number[]): Network {
  const here = "127.0.0.1";
  return {
    describe: "loopback",
    here,
    hostOf: (index) => ({ listen: `${here}:${ports[index]}` }),
    addressOf: (index) => ({ host: here, port: ports[index] ?? 0 }),
    drop() {
      throw new Error("nothing can be dropped on loopback");
    },
    dropped: () => 0,
    [Symbol.dispose]() {},
  };
}

/** Uses network namespaces if the host allows them, else loopback. */
export async function makeNetwork(count: number): Promise<Network> {
  if (missing("namespaces") === undefined) return new Namespaces(count);
  return loopback(await Promise.all(Array.from({ length: count }, stablePort)));
}
