import { connect, type Socket } from "node:net";
import { FabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { run, succeeds } from "./command.ts";
import { addressAt } from "./core/ipv4.ts";
import type { NetworkNode } from "./core/nodes.ts";
import { publicKeyOf, wireGuardConfig, wireGuardName, wireGuardPort } from "./core/wireguard.ts";
import { addressesOf, batch, findLink, routeMarked, type Topology } from "./links.ts";
import { WireGuardKeys, type WireGuardOptions } from "./wireguard-keys.ts";

const controlSocket = `/var/run/wireguard/${wireGuardName}.sock`;
/** WireGuard's `Reject-After-Time`. Keepalives renew a session before that. */
const sessionSeconds = 180;

function unusable(advice: string): (cause: Error) => never {
  return (cause) => {
    throw new FabricError("NETWORK_UNUSABLE", `${advice} (${cause.message})`, { cause });
  };
}

async function createLink(): Promise<void> {
  await run("wg --version").catch(unusable("the mode wireguard needs the package wireguard-tools"));
  if (await succeeds(`ip link add ${wireGuardName} type wireguard`)) return;
  // It forks, and exits when its link is deleted. In a session of its own, it outlives a Ctrl-C for the daemon.
  await run(`setsid wireguard-go ${wireGuardName}`).catch(
    unusable("the mode wireguard needs the kernel's module or wireguard-go"),
  );
}

/** The link's settings in a fixed order, without the endpoints, which follow the peers' packets. */
async function readSettings(): Promise<string> {
  const lines = (await run(`wg showconf ${wireGuardName}`)).split("\n");
  return lines
    .filter((line) => !line.startsWith("Endpoint"))
    .toSorted()
    .join("\n");
}

/** The encrypted link to all peers. Disposing of it leaves the link and `wireguard-go` running. */
export class WireGuardLink implements Disposable {
  readonly keys: WireGuardKeys;
  /** Undefined while there is no link. */
  implementation: "kernel" | "wireguard-go" | undefined;
  /** The peers that had no session in the last two calls of `checkSessions`. */
  silentPeers: readonly string[] = [];
  readonly #onExit: () => void;
  #applied: { readonly config: string; readonly settings: string } | undefined;
  #peers: readonly NetworkNode[] = [];
  #withoutSession: readonly string[] = [];
  /** The public keys of the peers that have a session. */
  #sessions: ReadonlySet<string> = new Set();
  #watch: Socket | undefined;

  constructor(options: WireGuardOptions) {
    this.keys = new WireGuardKeys(options);
    this.#onExit = options.onExit;
  }

  /** Creates or repairs the link. Like the VXLAN link, it has the first address of the node's pod range. */
  async sync({ self, peers, hosts, tunnelMtu }: Topology): Promise<void> {
    let link = await findLink(wireGuardName);
    if (link === undefined) {
      this.implementation = undefined;
      await createLink();
      link = await findLink(wireGuardName);
    }
    const cidr = `${addressAt(self.pods, 0)}/32`;
    const stale = addressesOf(link).filter((one) => one !== cidr);
    await batch("ip", [
      `address replace ${cidr} dev ${wireGuardName}`,
      ...stale.map((one) => `address delete ${one} dev ${wireGuardName}`),
      `link set ${wireGuardName} mtu ${tunnelMtu} up`,
    ]);
    await this.#configure(wireGuardConfig(this.keys.privateKey, peers, hosts));
    if (hosts.length > 0) await routeMarked();
    this.#peers = peers;
    this.implementation = link?.linkinfo?.info_kind === "wireguard" ? "kernel" : "wireguard-go";
    if (this.implementation === "wireguard-go") this.#watch ??= this.#watchProcess();
  }

  async readSessions(): Promise<void> {
    const output = await run(`wg show ${wireGuardName} latest-handshakes`).catch(
      ignore("the peers are reported as silent", ""),
    );
    const handshakes = output.split("\n").map((line) => line.split("\t"));
    const recent = handshakes.filter(([, seconds]) => Number(seconds) >= Date.now() / 1000 - sessionSeconds);
    this.#sessions = new Set(recent.map(([key = ""]) => key));
  }

  /** As of the last `readSessions` or `checkSessions`. */
  hasSession(peer: NetworkNode): boolean {
    return this.#sessions.has(publicKeyOf(peer));
  }

  async checkSessions(): Promise<void> {
    await this.readSessions();
    const names = this.#peers.filter((peer) => !this.hasSession(peer)).map(({ name }) => name);
    this.silentPeers = names.filter((name) => this.#withoutSession.includes(name));
    this.#withoutSession = names;
  }

  [Symbol.dispose](): void {
    this.#watch?.removeAllListeners("close").destroy();
  }

  /** Only after a change, because `wireguard-go` reopens its port each time. */
  async #configure(config: string): Promise<void> {
    if (config === this.#applied?.config && (await readSettings()) === this.#applied.settings) return;
    // `syncconf` keeps the sessions. A new key ends them anyway, and `setconf` starts new ones at once.
    const isSameKey = (await run(`wg show ${wireGuardName} public-key`)).trim() === this.keys.publicKey;
    // The key is never in a file. `wg` cannot open the socket that Node gives a child as its input, so `cat` makes a pipe.
    await run(["sh", "-c", `cat | wg ${isSameKey ? "syncconf" : "setconf"} ${wireGuardName} /dev/stdin`], config).catch(
      unusable(`failed to set up WireGuard on UDP port ${wireGuardPort}`),
    );
    this.#applied = { config, settings: await readSettings() };
  }

  /** The process is no child of this one. An idle connection to it closes when it exits. */
  #watchProcess(): Socket {
    let hasConnected = false;
    return connect(controlSocket, () => (hasConnected = true))
      .on("error", () => undefined)
      .on("close", () => {
        this.#watch = undefined;
        if (!hasConnected) return;
        this.implementation = undefined;
        this.#onExit();
      })
      .resume()
      .unref();
  }
}
