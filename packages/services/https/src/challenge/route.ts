/** The objects that make the ingress controller send challenges to this node. */
import { isIPv6 } from "node:net";
import type { Fence, ObjectValue, ObjectWrite, ResourceRef } from "@revoada/fabric";
import { ownName } from "../conventions.ts";
import type { HttpsHost } from "../host.ts";
import { ingressKind, routeNamespace } from "../objects/ingress.ts";
import { annotationsOf, newObject, textAt } from "../objects/values.ts";
import { challengePath } from "./responder.ts";

const place = { namespace: routeNamespace, name: ownName };
const ingressRef = { ...ingressKind, ...place };
const serviceRef = { kind: "Service", ...place };
const sliceRef = { group: "discovery.k8s.io", kind: "EndpointSlice", ...place };
const classAnnotation = "kubernetes.io/ingress.class";

export interface Route {
  readonly names: readonly string[];
  /** The app's. Only its class is copied: its middlewares and entry points could turn the authority away. */
  readonly ingress: ObjectValue | undefined;
  readonly address: string;
  readonly port: number;
}

function ingressOf({ names, ingress, port }: Route): ObjectValue {
  const ingressClassName = textAt(ingress, "spec", "ingressClassName");
  const annotatedClass = textAt(annotationsOf(ingress), classAnnotation);
  const backend = { service: { name: ownName, port: { number: port } } };
  // ingress-nginx refuses a dot in paths of the other types.
  const http = { paths: [{ path: challengePath, pathType: "ImplementationSpecific", backend }] };
  const annotations = {
    "traefik.ingress.kubernetes.io/router.priority": "1000000",
    ...(annotatedClass !== "" && { [classAnnotation]: annotatedClass }),
  };
  return {
    metadata: { annotations },
    spec: { ...(ingressClassName !== "" && { ingressClassName }), rules: names.map((host) => ({ host, http })) },
    status: { loadBalancer: {} },
  };
}

function serviceOf({ port }: Route): ObjectValue {
  const ports = [{ name: "http", protocol: "TCP", port, targetPort: port }];
  return {
    spec: { type: "ClusterIP", clusterIP: "None", clusterIPs: ["None"], sessionAffinity: "None", ports },
    status: { loadBalancer: {} },
  };
}

function sliceOf({ address, port }: Route): ObjectValue {
  return {
    metadata: { labels: { "kubernetes.io/service-name": ownName, "endpointslice.kubernetes.io/managed-by": ownName } },
    addressType: isIPv6(address) ? "IPv6" : "IPv4",
    endpoints: [{ addresses: [address], conditions: { ready: true, serving: true, terminating: false } }],
    ports: [{ name: "http", protocol: "TCP", port }],
  };
}

export async function addRoute({ objects, clock, signal }: HttpsHost, fence: Fence, route: Route): Promise<void> {
  const put = (ref: ResourceRef, body: ObjectValue): ObjectWrite => ({
    type: "put",
    ref,
    value: newObject(ref, clock.wallMs(), body),
  });
  const writes = [put(serviceRef, serviceOf(route)), put(sliceRef, sliceOf(route)), put(ingressRef, ingressOf(route))];
  await objects.write({ writes, fence }, { signal });
}

/** Also removes what a dead master or a restore has left. */
export async function removeRoute({ objects, signal }: HttpsHost, fence?: Fence): Promise<void> {
  const writes: ObjectWrite[] = [];
  for (const ref of [ingressRef, sliceRef, serviceRef])
    if ((await objects.get(ref, { consistency: "stale", signal })) !== undefined) writes.push({ type: "delete", ref });
  if (writes.length > 0) await objects.write({ writes, ...(fence && { fence }) }, { signal });
}
