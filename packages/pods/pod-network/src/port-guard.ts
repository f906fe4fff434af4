import { networkInterfaces } from "node:os";
import { isFabricError, type Logger, type ObjectCatalog, type ObjectValue } from "@revoada/fabric";
import { field } from "./core/fields.ts";
import { type Cidr, isLoopback } from "./core/ipv4.ts";
import type { HostPort } from "./core/port-rules.ts";
import type { Listener } from "./core/listener.ts";
import type { Arrivals } from "./core/own-addresses.ts";
import { addressesOf, reviewPorts, usedPortsAnnotation, usedPortsOf, withheldFrontends } from "./core/used-ports.ts";
import { floatingSuffix } from "./floating-links.ts";
import type { NetworkState } from "./node-port-proxy.ts";

/** How long a port stays reserved after its listener was last seen, so that a Service does not take it from a program that restarts. */
const restartMs = 15_000;
/** The same for the ports that the node had reported before it started: the faces and, after a boot, the host's services may start later. */
const bootMs = 60_000;

export interface PortGuardOptions {
  readonly node: {
    readonly name: string;
    readonly address: string;
    /** Where visitors reach the machine, if not at `address`. */ readonly publicAddress?: string | undefined;
  };
  readonly objects: Pick<ObjectCatalog, "list" | "write">;
  /** Gets a warning if the report of the ports is refused. */
  readonly logger?: Logger | undefined;
  /** Aborts requests to the catalog. */
  readonly signal: AbortSignal;
}

function listenerOf({ protocol, hostIp, hostPort, address, containerPort }: HostPort): Listener {
  return {
    address: hostIp,
    protocol: protocol.toLowerCase(),
    port: hostPort,
    target: { address, port: containerPort },
  };
}

/** Keeps Services from taking the ports on which the node's programs listen, and reports those ports on the Node. */
export class PortGuard {
  readonly #options: PortGuardOptions;
  /** By their JSON: the listeners, and until when they count. */
  readonly #listeners = new Map<string, { readonly listener: Listener; readonly untilMs: number }>();
  /** The report of the previous process, less the ports that have been seen since. */
  #inherited: { readonly entries: Set<string>; readonly untilMs: number } | undefined;
  #forwarded: ReadonlySet<string> = new Set();
  #isReporting = false;
  /** The last report, if it was refused. */
  #refused: string | undefined;

  constructor(options: PortGuardOptions) {
    this.#options = options;
  }

  /** Those of the last review, and those that have closed shortly before it. */
  get listeners(): readonly Listener[] {
    return Array.from(this.#listeners.values(), ({ listener }) => listener);
  }

  /** Returns the keys of the frontends that must not be forwarded. Does not wait for the report, which needs a quorum. */
  review(
    state: NetworkState & { readonly hostPorts: readonly HostPort[]; readonly listeners: readonly Listener[] },
    range: Cidr,
    arrivals?: Arrivals,
  ): ReadonlySet<string> {
    const { name, address, publicAddress = address } = this.#options.node;
    const nowMs = performance.now();
    const reported = usedPortsOf(state.nodes.find(({ ref }) => ref.name === name));
    const inherited = (this.#inherited ??= { entries: new Set(reported), untilMs: nowMs + bootMs });
    for (const [key, { untilMs }] of this.#listeners) if (untilMs <= nowMs) this.#listeners.delete(key);
    for (const listener of [
      ...state.listeners,
      ...state.hostPorts.filter(({ hostIp }) => !isLoopback(hostIp)).map(listenerOf),
    ]) {
      this.#listeners.set(JSON.stringify(listener), { listener, untilMs: nowMs + restartMs });
      for (const one of addressesOf(listener, { localAddresses: [publicAddress], arrivals })) {
        const key = `${one}:${listener.port}/${listener.protocol}`;
        for (const entry of [key, `=${key}`]) inherited.entries.delete(entry);
      }
    }
    // The ports of a floating address belong to its Services, whatever listens on the node that holds it.
    const interfaces = Object.entries(networkInterfaces()).flatMap(([label, entries = []]) =>
      label.endsWith(floatingSuffix) ? [] : entries,
    );
    const others = interfaces
      .filter(({ family, internal }) => family === "IPv4" && !internal)
      .map((one) => one.address);
    const review = reviewPorts({
      listeners: this.listeners,
      services: state.services,
      localAddresses: [...new Set([address, publicAddress, ...others])],
      forwarded: this.#forwarded,
      address,
      publicAddress,
      arrivals,
      range,
    });
    this.#forwarded = review.forwarded;
    const used = [...new Set([...review.used, ...(nowMs < inherited.untilMs ? inherited.entries : [])])].toSorted();
    if (used.join(" ") !== reported.join(" ")) void this.#report(used.join(" "));
    // Several nodes can be behind one public address, and only its own programs keep this one from serving there.
    const ofOthers = state.nodes.filter(({ ref }) => ref.name !== name).flatMap(usedPortsOf);
    const isShared = (entry: string): boolean => entry.replace(/^=|:.*$/g, "") === this.#options.node.publicAddress;
    return withheldFrontends(
      used,
      ofOthers.filter((entry) => !isShared(entry)),
    );
  }

  /** A failure is left to the next review, which any change of the Node causes. */
  async #report(used: string): Promise<void> {
    const { node, objects, signal } = this.#options;
    if (this.#isReporting) return;
    this.#isReporting = true;
    try {
      const { items } = await objects.list({ group: "", kind: "Node" }, { signal });
      const self = items.find(({ ref }) => ref.name === node.name);
      if (self === undefined) return;
      const { ref, revision } = self;
      const annotations = {
        ...(field(self.value, "metadata", "annotations") as ObjectValue),
        [usedPortsAnnotation]: used,
      };
      const value = { ...self.value, metadata: { ...(self.value["metadata"] as ObjectValue), annotations } };
      await objects.write({ expect: [{ ref, revision }], writes: [{ type: "put", ref, value }] }, { signal });
      this.#refused = undefined;
    } catch (error) {
      // The rules protect the ports whether or not the cluster knows. Others report a missing quorum.
      if (!isFabricError(error, "CLUSTER_NODE_RESTRICTED") || this.#refused === used) return;
      this.#refused = used;
      this.#options.logger?.warn("failed to report the ports in use", { error });
    } finally {
      this.#isReporting = false;
    }
  }
}
