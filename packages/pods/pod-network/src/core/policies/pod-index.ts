import { contains, isAddress } from "../ipv4.ts";
import type { NetworkNode } from "../nodes.ts";
import { type Labels, matches, type PodPeer } from "./policy.ts";

/** What NetworkPolicies need to know of a pod. */
export interface PolicyPod {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly node: string;
  readonly labels: Readonly<Record<string, unknown>>;
  /** As its node has reported it; empty before that. */
  readonly address: string;
  /** The ports that have a name. `protocol` is `TCP`, `UDP` or `SCTP`. */
  readonly ports: readonly { readonly name: string; readonly protocol: string; readonly port: number }[];
}

/** A pod's port on this node's bridge. */
export interface Attachment {
  readonly uid: string;
  readonly namespace: string;
  readonly link: string;
  readonly mac: string;
  readonly address: string;
  /** The file of its network namespace. */
  readonly namespacePath?: string;
}

export interface PodIndexInput {
  readonly self: NetworkNode;
  readonly nodes: readonly NetworkNode[];
  readonly attachments: readonly Attachment[];
  /** Of two pods with one uid or address, the later one counts. */
  readonly pods: readonly PolicyPod[];
  readonly namespaces: readonly { readonly name: string; readonly labels: Labels }[];
}

/** The labels and ports that policies written for Kubernetes expect of the cluster's name servers. */
export const nameServer: Pick<PolicyPod, "namespace" | "labels" | "ports"> = {
  namespace: "kube-system",
  labels: { "k8s-app": "kube-dns" },
  ports: [
    { name: "dns", protocol: "UDP", port: 53 },
    { name: "dns-tcp", protocol: "TCP", port: 53 },
  ],
};

/** Says which pod has which address. For the pods of this node it asks the bridge, which is never behind. */
export class PodIndex {
  readonly byAddress: Map<string, PolicyPod> = new Map();
  readonly #byNamespace: ReadonlyMap<string, readonly PolicyPod[]>;
  readonly #namespaceLabels = new Map<string, Labels>();

  /** `previous` must be of the same nodes. Its addresses are not checked again. */
  constructor({ self, nodes, attachments, pods, namespaces }: PodIndexInput, previous?: PodIndex) {
    const ranges = new Map(nodes.map((node) => [node.name, node.pods]));
    const attached = Map.groupBy(attachments, ({ uid }) => uid);
    for (const pod of pods) {
      const range = ranges.get(pod.node);
      // A runtime that has lost its state leaves the lease of the pod's earlier sandbox behind.
      if (pod.node === self.name)
        for (const { address } of attached.get(pod.uid) ?? []) this.byAddress.set(address, { ...pod, address });
      else if (previous?.byAddress.get(pod.address) === pod) this.byAddress.set(pod.address, pod);
      // A node writes the status of its pods, and must not lend their labels to the addresses of others.
      else if (range !== undefined && isAddress(pod.address) && contains(range, pod.address))
        this.byAddress.set(pod.address, pod);
    }
    this.#byNamespace = Map.groupBy(this.byAddress.values(), ({ namespace }) => namespace);
    const stored = new Map(namespaces.map(({ name, labels }) => [name, labels]));
    for (const name of [...this.#byNamespace.keys(), nameServer.namespace])
      this.#namespaceLabels.set(name, { ...stored.get(name), "kubernetes.io/metadata.name": name });
  }

  select(peer: PodPeer): readonly PolicyPod[] {
    return this.#namespacesOf(peer).flatMap(
      (name) => this.#byNamespace.get(name)?.filter(({ labels }) => matches(peer.pods, labels)) ?? [],
    );
  }

  /** True if {@link select} returns this pod of the index. */
  selects({ namespaces, pods }: PodPeer, { namespace, labels }: PolicyPod): boolean {
    const isCovered =
      typeof namespaces === "string"
        ? namespaces === namespace
        : matches(namespaces, this.#namespaceLabels.get(namespace) ?? {});
    return isCovered && matches(pods, labels);
  }

  /** The addresses whose pods differ between two indexes. */
  differences(other: PodIndex): readonly string[] {
    const addresses = [...other.byAddress.keys()].filter((address) => !this.byAddress.has(address));
    for (const [address, pod] of this.byAddress) {
      const former = other.byAddress.get(address);
      if (former !== pod && JSON.stringify(former) !== JSON.stringify(pod)) addresses.push(address);
    }
    return addresses;
  }

  selectsNameServers(peer: PodPeer): boolean {
    return matches(peer.pods, nameServer.labels) && this.#namespacesOf(peer).includes(nameServer.namespace);
  }

  #namespacesOf({ namespaces }: PodPeer): readonly string[] {
    if (typeof namespaces === "string") return [namespaces];
    return [...this.#namespaceLabels].filter(([, labels]) => matches(namespaces, labels)).map(([name]) => name);
  }
}
