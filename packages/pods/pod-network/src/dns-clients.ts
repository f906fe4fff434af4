import { existsSync } from "node:fs";
import { join } from "node:path";
import { FabricError } from "@revoada/fabric";
import { KeyedMutex, setBounded } from "@revoada/utils";
import { addressAt, contains } from "./core/ipv4.ts";
import { gatewayOf, type NetworkNode, readNodes } from "./core/nodes.ts";
import { encloses, isEnclosed } from "./core/policies/enclosure.ts";
import { policyOf, type StoredPolicy } from "./core/policies/policy.ts";
import type { OutsideAccess } from "./dns-server.ts";
import { type Attachment, PodIndex } from "./core/policies/pod-index.ts";
import type { DnsClient } from "./core/scoped-names.ts";
import type { NetworkObject } from "./core/services.ts";
import { addLoopbackResolver } from "./loopback-resolver.ts";
import { Attachments } from "./policies/attachments.ts";

const maxVerdicts = 10_000;

/** Options of {@link DnsClients}. */
export interface DnsClientsOptions {
  readonly node: { readonly name: string };
  /** That of the node's `KernelNetwork`. */
  readonly directory: string;
  readonly nodes: () => readonly NetworkObject[];
  /** The pods that get names of their own. Those of other nodes ask here while their daemon restarts. */
  readonly pods: () => readonly (DnsClient & Readonly<Record<"name" | "uid" | "node", string>>)[];
  /** The NetworkPolicies in force, if any of those pods exist. Undefined while they are not known. */
  readonly policies?: () => readonly StoredPolicy[] | undefined;
  /** The addresses of the cluster's other pods. Undefined while they are not known. */
  readonly otherAddresses?: () => Pick<ReadonlySet<string>, "has"> | undefined;
}

/** Tells the DNS server which pod asks, and lets this node's pods ask it at 127.0.0.11. */
export class DnsClients {
  readonly #options: DnsClientsOptions;
  readonly #bridge: Attachments;
  readonly #mutex = new KeyedMutex();
  /** The namespaces that have the resolver. An attachment keeps its identity while its sandbox exists. */
  readonly #served = new WeakSet<Attachment>();
  #attachments: readonly Attachment[] = [];
  #byAddress: ReadonlyMap<string, DnsClient> | undefined;
  /** By the address of the client. */
  readonly #access = new Map<string, OutsideAccess>();

  constructor(options: DnsClientsOptions) {
    this.#options = options;
    this.#bridge = new Attachments(join(options.directory, "leases"));
  }

  /** Undefined unless one of the pods has this address. */
  at(address: string): DnsClient | undefined {
    this.#byAddress ??= this.#index();
    return this.#byAddress.get(address);
  }

  /** Whether the queries from this address may be passed on to other name servers. */
  outsideAccess(address: string): OutsideAccess {
    const access = this.#access.get(address) ?? this.#judge(address);
    setBounded(this.#access, address, access, maxVerdicts);
    return access;
  }

  /** Call it when the pods, nodes or policies have changed. */
  invalidate(): void {
    this.#byAddress = undefined;
    this.#access.clear();
  }

  /** Reads which pod has which address on this node. Call it before the containers of any new sandbox start: addresses are reused. */
  readBridge(): Promise<void> {
    return this.#mutex.run("bridge", async () => {
      this.#attachments = (await this.#bridge.read()).attachments;
      this.invalidate();
    });
  }

  /** Whether the pod had a sandbox at the last {@link readBridge}. */
  isAttached(uid: string): boolean {
    return this.#attachments.some((attachment) => attachment.uid === uid);
  }

  /** Makes 127.0.0.11 answer in the pod's sandbox, unless that is done or it has none. Rejects with `NETWORK_COMMAND_FAILED` or `NETWORK_UNUSABLE`. */
  serveLoopback(uid: string): Promise<void> {
    return this.#mutex.run(uid, async () => {
      for (const attachment of this.#attachments)
        if (attachment.uid === uid && !this.#served.has(attachment)) await this.#serve(attachment);
    });
  }

  async #serve(attachment: Attachment): Promise<void> {
    const { namespacePath = "", address } = attachment;
    const self = this.#selfAmong(readNodes(this.#options.nodes()));
    if (self === undefined) throw new FabricError("NETWORK_UNUSABLE", "this node has no part of the pod range");
    // A lease outlasts a reboot, and a sandbox may end at any moment.
    if (!existsSync(namespacePath)) return;
    try {
      await addLoopbackResolver(namespacePath, address, gatewayOf(self));
      this.#served.add(attachment);
    } catch (error) {
      await this.readBridge();
      if (this.#attachments.includes(attachment) && existsSync(namespacePath)) throw error;
    }
  }

  #judge(address: string): OutsideAccess {
    const { node, nodes, policies = () => [], otherAddresses } = this.#options;
    const inForce = policies()?.map(policyOf);
    if (inForce?.some(encloses) === false) return "open";
    const client = this.at(address);
    if (client !== undefined)
      return inForce === undefined ? "unknown" : isEnclosed(client, inForce) ? "closed" : "open";
    // The first two addresses of a range are those of the machine.
    const home = readNodes(nodes()).find(({ pods }) => contains(pods, address));
    if (home === undefined || address === addressAt(home.pods, 0) || address === gatewayOf(home)) return "open";
    // A pod may ask any node, also before its own has reported its address.
    const others = otherAddresses?.();
    return others !== undefined && (home.name === node.name || others.has(address)) ? "open" : "unknown";
  }

  #selfAmong(nodes: readonly NetworkNode[]): NetworkNode | undefined {
    return nodes.find(({ name }) => name === this.#options.node.name);
  }

  #index(): ReadonlyMap<string, DnsClient> {
    const pods = this.#options.pods().map((pod) => ({ ...pod, ports: [] }));
    const nodes = pods.length === 0 ? [] : readNodes(this.#options.nodes());
    const self = this.#selfAmong(nodes);
    if (self === undefined) return new Map();
    return new PodIndex({ self, nodes, attachments: this.#attachments, pods, namespaces: [] }).byAddress;
  }
}
