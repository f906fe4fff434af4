import type { CatalogObject, ServiceHost } from "@revoada/fabric";
import { isPublicIpv4 } from "@revoada/utils";
import { listAt, textAt } from "@revoada/workload/internal/objects";
import { distinct, listed, type Warning } from "./report.ts";

/** A node that gets the traffic of pods. */
export interface PodRouter {
  readonly name: string;
  /** `off` for one that runs processes outside the pod network. */
  readonly mode: string;
  readonly address: string;
}

function routerOf({ ref: { name }, value }: CatalogObject): PodRouter | undefined {
  const annotation = (key: string): string => textAt(value, "metadata", "annotations", `revoada.dev/${key}`);
  const mode = annotation("pod-network");
  if (mode !== "") return { name, mode, address: annotation("underlay").replace(/\/.*/, "") };
  if (!listAt(value, "status", "runtimeHandlers").some((one) => textAt(one, "name") === "process")) return undefined;
  const internal = listAt(value, "status", "addresses").find((one) => textAt(one, "type") === "InternalIP");
  return { name, mode: "off", address: textAt(internal, "address") };
}

export async function readPodRouters({
  objects,
  signal,
}: Pick<ServiceHost, "objects" | "signal">): Promise<readonly PodRouter[]> {
  const { items } = await objects.list({ group: "", kind: "Node" }, { consistency: "stale", signal });
  return items.flatMap((item) => routerOf(item) ?? []);
}

/** Each node with a public address is a reason, so that an acceptance covers no later one. */
export function plaintextWarnings(routers: readonly PodRouter[]): readonly Warning[] {
  const plain = routers.filter(({ mode }) => mode !== "wireguard" && mode !== "off");
  // Without any node of the built-in network, another one may do the encryption.
  const outside = routers.some(({ mode }) => mode !== "off") ? routers.filter(({ mode }) => mode === "off") : [];
  const exposed = [...(plain.length + outside.length < 2 ? [] : plain), ...outside];
  const reasons = distinct(exposed.filter(({ address }) => isPublicIpv4(address)).map(({ name }) => name));
  if (reasons.length === 0) return [];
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
