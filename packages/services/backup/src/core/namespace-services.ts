import type { Service, ServicePort } from "@revoada/workload/internal/objects";
import { nameOf, ofKind } from "./kinds.ts";
import type { NamespaceView, Restored } from "./namespace-claims.ts";
import { isOutside, serviceRangeIn, withoutClusterIp, withPresentIngress } from "./network.ts";

const hasAddress = (service: Service | undefined): boolean => /^[\d.]+$/.test(service?.spec?.clusterIP ?? "");

function nodePortsOf({ spec }: Service): readonly number[] {
  return [...(spec?.ports ?? []).map(({ nodePort }) => nodePort), spec?.healthCheckNodePort].flatMap(
    (port) => port || [],
  );
}

/** A Service keeps its present addresses, and takes no address or port from another. The Service controller fills the gaps. */
export function restoredService(saved: Service, { present }: Pick<NamespaceView, "present">): Restored {
  const all = ofKind<Service>(present, "Service");
  const now = all.get(nameOf(saved));
  const others = [...all.values()].filter((one) => one !== now);
  const notes: string[] = [];
  let service = withPresentIngress(saved, all);
  const { clusterIP = "" } = (hasAddress(now) ? now : saved)?.spec ?? {};
  if (hasAddress(saved)) {
    const isLost =
      isOutside(clusterIP, serviceRangeIn(present)) || others.some(({ spec }) => spec?.clusterIP === clusterIP);
    service = isLost
      ? withoutClusterIp(service)
      : { ...service, spec: { ...service.spec, clusterIP, clusterIPs: [clusterIP] } };
    if (isLost) notes.push(`Service ${nameOf(saved)} gets another cluster IP than ${clusterIP}`);
  }
  const taken = others.flatMap(nodePortsOf).filter((port) => nodePortsOf(saved).includes(port));
  if (taken.length === 0) return { objects: [service], notes };
  const free = ({ nodePort = 0, ...port }: ServicePort): ServicePort =>
    taken.includes(nodePort) ? port : { ...port, nodePort };
  const { healthCheckNodePort = 0, ports = [], ...spec } = service.spec ?? {};
  const check = healthCheckNodePort === 0 || taken.includes(healthCheckNodePort) ? {} : { healthCheckNodePort };
  service = { ...service, spec: { ...spec, ...check, ports: ports.map(free) } };
  notes.push(`Service ${nameOf(saved)} loses the node port ${taken.join(", ")}, which another Service has`);
  return { objects: [service], notes };
}
