/** One load balancer has all published ports, so that a project takes one floating address. */
import { publishStartedAnnotation, type Service as KubernetesService } from "@revoada/workload/internal/objects";
import { compact } from "../compact.ts";
import type { Context } from "../context.ts";
import { publishedName } from "../names.ts";
import { labelsOf, metadataOf, podOwnerOf, replicasOf, startsFirst } from "../project.ts";
import type { Route } from "./ingress.ts";
import { type Port, portName, portsOf, whyPrivate } from "./ports.ts";

export interface Publication extends Port {
  readonly published: number;
}

/** Each costs rules on every node. */
const maxPorts = 1000;

function isPublished(context: Context, port: Port, routes: readonly Route[]): boolean {
  const { service, fields, first, target, protocol } = port;
  const own = routes.filter(
    (route) => (route.isOfLabel ? podOwnerOf(context, route.service) : route.service) === service,
  );
  const isRouted = protocol === "TCP" && own.some((route) => route.port === target);
  const reason = whyPrivate(context, port);
  if (reason !== undefined) {
    if (!isRouted) fields.warn("", reason);
    return false;
  }
  if (![80, 443].includes(first) || context.settings.has("address")) return true;
  if (own.length > 0)
    fields.warn("", `port ${first} is left to the ingress controller. To publish it too, pass --address`);
  else if (protocol === "TCP")
    fields.warn("", `port ${first} needs an address that Traefik does not use. Or pass --host ${service.name}=HOST`);
  return own.length === 0;
}

export function publicationsOf(
  context: Context,
  routes: readonly Route[],
  isAllowed: (port: Port) => boolean,
): readonly Publication[] {
  const ports = [...context.services.values()]
    .flatMap(portsOf)
    .filter((port) => isPublished(context, port, routes) && isAllowed(port));
  if (ports.length > maxPorts) {
    context.report.refuse(
      "ports",
      `${ports.length} are more than ${maxPorts}; use network_mode: host for such a range`,
    );
    return [];
  }
  const taken = new Map<string, Publication>();
  // Those without a choice come first.
  for (const port of ports.toSorted((one, other) => one.last - one.first - (other.last - other.first))) {
    const { first, last, protocol, fields } = port;
    let published = first;
    while (published < last && taken.has(`${published}/${protocol}`)) published += 1;
    const key = `${published}/${protocol}`;
    const other = taken.get(key);
    if (other === undefined) taken.set(key, { ...port, published });
    else if (portName(other) !== portName(port)) fields.refuse("", `${key} is also published by ${other.fields.path}`);
  }
  return [...taken.values()];
}

export function loadBalancerOf(
  context: Context,
  ports: readonly Publication[],
  seesClients: boolean,
): readonly KubernetesService[] {
  const { settings, report } = context;
  const [service, ...others] = new Set(ports.map((port) => port.service));
  if (service === undefined) {
    for (const key of ["address", "keep-client-address"])
      if (settings.has(key)) report.warn(key, "has no effect: no port is published");
    return [];
  }
  // Docker forwards to an unhealthy container too. But where another pod can answer, only ready ones should.
  const hasChoice = [service, ...others].some((one) => replicasOf(one) > 1 || startsFirst(one));
  const annotations = hasChoice ? {} : { [publishStartedAnnotation]: "true" };
  const metadata = { ...metadataOf(context, publishedName), ...compact({ annotations }) };
  const spec: KubernetesService["spec"] = {
    type: "LoadBalancer",
    selector: labelsOf(context, others.length === 0 ? service : undefined),
    externalTrafficPolicy: seesClients ? "Local" : "Cluster",
    allocateLoadBalancerNodePorts: false,
    ...compact({ loadBalancerIP: settings.get("address") }),
    ports: ports.map((port) => {
      const { protocol, published } = port;
      return { name: `${protocol.toLowerCase()}-${published}`, protocol, port: published, targetPort: portName(port) };
    }),
  };
  return [{ apiVersion: "v1", kind: "Service", metadata, spec }];
}
