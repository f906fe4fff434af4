import type { KubernetesObject } from "@revoada/workload/objects";
import { compact } from "../compact.ts";
import type { Context } from "../context.ts";
import { labelsOf, metadataOf, podOwnerOf, type Service, usesHostNetwork } from "../project.ts";
import type { Route } from "./ingress.ts";
import { isEnclosed, networksOf } from "./networks.ts";
import type { Publication } from "./published.ts";

const inNamespace = (name: string): object => ({
  namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } },
});

const toNameServers = {
  to: [{ ...inNamespace("kube-system"), podSelector: { matchLabels: { "k8s-app": "kube-dns" } } }],
  ports: ["UDP", "TCP"].map((protocol) => ({ protocol, port: 53 })),
};

export function networkLabelsOf(context: Context, service: Service): Readonly<Record<string, string>> {
  return Object.fromEntries(networksOf(context, service).map(({ label }) => [label, "true"]));
}

/** Lets in the service's networks on all ports, the ingress controller on its routes, and anybody on published ports. */
export function policyOf(
  context: Context,
  owner: Service,
  publications: readonly Publication[],
  routes: readonly Route[],
): KubernetesObject | undefined {
  if (usesHostNetwork(owner))
    return owner.fields.warn(
      "network_mode",
      "its ports are open on the machine where it runs; choose that with --node",
    );
  const peers = networksOf(context, owner).map(({ label, isShared }) => ({
    podSelector: { matchLabels: { [label]: "true" } },
    ...(isShared && { namespaceSelector: {} }),
  }));
  const isOwn = ({ service }: Route | Publication): boolean => podOwnerOf(context, service) === owner;
  const open = publications.filter(isOwn).map(({ protocol, target }) => ({ protocol, port: target }));
  const routed = routes.filter(isOwn).map(({ port }) => ({ protocol: "TCP", port }));
  // An empty list in a rule would allow everything.
  const ingress: object[] = [];
  if (peers.length > 0) ingress.push({ from: peers });
  if (open.length > 0) ingress.push({ ports: open });
  if (routed.length > 0)
    ingress.push({ from: [inNamespace(context.settings.get("ingress-namespace") ?? "traefik")], ports: routed });
  const limitsEgress = isEnclosed(context, owner);
  const egress = limitsEgress && peers.length > 0 ? [{ to: peers }, toNameServers] : [];
  const policy = {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: metadataOf(context, owner.objectName, owner),
    spec: {
      podSelector: { matchLabels: labelsOf(context, owner) },
      policyTypes: limitsEgress ? ["Ingress", "Egress"] : ["Ingress"],
      ...compact({ ingress, egress }),
    },
  };
  return policy;
}
