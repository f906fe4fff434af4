/** The network of a copy: nothing leads into it or out of it. */
import {
  addressOfAnnotation,
  copyPolicyName,
  type Deployment,
  dnsScopesAnnotation,
  type Service,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { ofKind } from "../kinds.ts";
import { ownNetworks, withAnnotations } from "./identity.ts";

const maxForwards = 5;
/** The others publish a Service, or are addresses that the live one has. */
const keptFields = /^(selector|sessionAffinity(Config)?|publishNotReadyAddresses|internalTrafficPolicy|externalName)$/;

/** It must be the only policy of its namespace, because policies add up. */
export function copyPolicy(namespace: string, uid: string): KubernetesObject {
  const own = [{ podSelector: {} }];
  const nameServers = {
    namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "kube-system" } },
    podSelector: { matchLabels: { "k8s-app": "kube-dns" } },
  };
  const ports = ["UDP", "TCP"].map((protocol) => ({ protocol, port: 53 }));
  const spec = {
    podSelector: {},
    policyTypes: ["Ingress", "Egress"],
    ingress: [{ from: own }],
    egress: [{ to: own }, { to: [nameServers], ports }],
  };
  const metadata = { name: copyPolicyName, namespace, uid };
  return { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata, spec } as KubernetesObject;
}

/** The annotations of other controllers would ask for an address, or a name in public DNS. */
export function privateService({ status: _status, spec = {}, ...saved }: Service): Service {
  const service = withAnnotations(saved, (key) => /^([^/]+\.)?revoada\.dev\//.test(key));
  const scopes = service.metadata.annotations?.[dnsScopesAnnotation];
  const annotations = {
    ...service.metadata.annotations,
    ...(scopes && { [dnsScopesAnnotation]: ownNetworks(scopes) }),
  };
  const ports = spec.ports?.map(({ nodePort: _port, ...port }) => port);
  return {
    ...service,
    metadata: { ...service.metadata, annotations },
    spec: {
      ...Object.fromEntries(Object.entries(spec).filter(([key]) => keptFields.test(key))),
      ...(ports && { ports }),
      ...(spec.clusterIP === "None" && { clusterIP: "None", clusterIPs: ["None"] }),
      type: spec.type === "ExternalName" ? spec.type : "ClusterIP",
    },
  };
}

function portOf({ spec: { template } }: Deployment, services: readonly Service[]): number | undefined {
  const labels = template.metadata?.labels ?? {};
  const selects = ({ metadata, spec: { selector } = {} }: Service): boolean =>
    metadata.annotations?.[addressOfAnnotation] === undefined &&
    selector !== undefined &&
    Object.entries(selector).every(([key, value]) => labels[key] === value);
  const isTcp = ({ protocol = "TCP" }: { readonly protocol?: string }): boolean => protocol === "TCP";
  const served = services.filter(selects).flatMap(({ spec }) => spec?.ports?.filter(isTcp) ?? []);
  const declared = template.spec.containers.flatMap(({ ports = [] }) => ports.filter(isTcp));
  const ports = [
    ...served.map(({ targetPort, port }) => targetPort ?? port),
    ...declared.map((one) => one.containerPort),
  ];
  return ports.find((port) => typeof port === "number");
}

/** A command for each of the first workloads that have a port. */
export function forwardCommands(objects: readonly KubernetesObject[]): readonly string[] {
  const services = [...ofKind<Service>(objects, "Service").values()];
  const workloads = objects.filter(({ kind }) => kind === "Deployment" || kind === "StatefulSet") as Deployment[];
  const commands = workloads.flatMap((workload) => {
    const { namespace, name } = workload.metadata;
    const port = workload.spec.replicas === 0 ? undefined : portOf(workload, services);
    if (port === undefined) return [];
    const localPort = port < 1024 ? 8000 + port : port;
    return `kubectl -n ${namespace} port-forward ${workload.kind.toLowerCase()}/${name} ${localPort}:${port}`;
  });
  return commands.slice(0, maxForwards);
}
