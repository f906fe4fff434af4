import type { Service, ServicePort, ServiceSpec } from "../types/service.ts";
import { changeEach, fill, without } from "./fill.ts";

function withPortDefaults(port: ServicePort): ServicePort {
  const filled = fill(port, { protocol: "TCP", targetPort: port.port });
  return filled.targetPort === 0 ? { ...filled, targetPort: port.port } : filled;
}

function withAffinity(spec: ServiceSpec): ServiceSpec {
  if (spec.sessionAffinity !== "ClientIP") return without(spec, ["sessionAffinityConfig"]);
  const timeoutSeconds = spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? 10_800;
  return { ...spec, sessionAffinityConfig: { clientIP: { timeoutSeconds } } };
}

/** Applies the defaults of a Service, without allocating addresses. */
export function withServiceDefaults(service: Service): Service {
  let spec = withAffinity(fill<ServiceSpec>(service.spec ?? {}, { sessionAffinity: "None", type: "ClusterIP" }));
  const { type, externalIPs = [] } = spec;
  const isExposed = type === "NodePort" || type === "LoadBalancer" || (type === "ClusterIP" && externalIPs.length > 0);
  if (isExposed) spec = fill(spec, { externalTrafficPolicy: "Cluster" });
  if (type !== "ExternalName") spec = fill(spec, { internalTrafficPolicy: "Cluster" });
  if (type === "LoadBalancer") spec = fill(spec, { allocateLoadBalancerNodePorts: true });
  return { ...service, spec: changeEach(spec, "ports", withPortDefaults) };
}
