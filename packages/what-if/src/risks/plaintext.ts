import type { ServiceHost } from "@revoada/fabric";
import { fieldOf, isPublicIpv4 } from "@revoada/fabric/util";
import { distinct, listed, type Warning } from "./report.ts";

/** A node of the pod network, by the annotations of its Node. */
export interface PodRouter {
  readonly name: string;
  readonly mode: string;
  readonly address: string;
}

export async function readPodRouters({ objects, signal }: ServiceHost): Promise<readonly PodRouter[]> {
  const { items } = await objects.list({ group: "", kind: "Node" }, { consistency: "stale", signal });
  return items.flatMap(({ ref, value }) => {
    const annotations = fieldOf(value["metadata"], "annotations");
    const mode = fieldOf(annotations, "revoada.dev/pod-network");
    const underlay = fieldOf(annotations, "revoada.dev/underlay");
    if (typeof mode !== "string" || typeof underlay !== "string") return [];
    return { name: ref.name, mode, address: underlay.replace(/\/.*/, "") };
  });
}

/** Each node with a public address is a reason, so that an acceptance covers no later one. */
export function plaintextWarnings(routers: readonly PodRouter[]): readonly Warning[] {
  const plain = routers.filter(({ mode }) => mode !== "wireguard");
  const reasons = distinct(plain.filter(({ address }) => isPublicIpv4(address)).map(({ name }) => name));
  if (plain.length < 2 || reasons.length === 0) return [];
  const place = reasons.length === 1 ? "address" : "addresses";
  return [
    {
      id: "network/plaintext",
      message: `pod traffic, with visitors' cookies and data, is not encrypted on its way to the public ${place} of ${listed(reasons, "and")}`,
      remedy:
        "on each node, install wireguard-tools, open UDP port 7398 to the others, set podNetwork: wireguard in /etc/revoada.yaml, then run: systemctl restart revoada",
      reasons,
    },
  ];
}
