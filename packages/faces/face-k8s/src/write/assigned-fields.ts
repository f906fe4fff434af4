/** What the cluster has given to an object, which a manifest that replaces it does not take away. */
import { withJobSelector, withServerFields } from "@revoada/workload/internal/controller";
import { inheritedPort } from "../admission/node-ports.ts";
import { dropUnusedFields, fillFamilies, isExposed } from "../admission/service-addresses.ts";
import { at, isMap, type KubeObject, listAt, mapAt, textAt, typed, untyped } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";
import { assignedFields } from "./review-change.ts";

/** The annotations that controllers write. */
const assignedAnnotation =
  /^(deployment|pv|volume|volume\.beta)\.kubernetes\.io\/|^kubernetes\.io\/service-account\.uid$|^deprecated\.daemonset\./;

/** Keeps a Service's cluster IP and node ports. The controller allocates those that it lacks. */
export function keepAddresses(next: KubeObject, previous: KubeObject | undefined): void {
  const spec = mapAt(next, "spec");
  const before = mapAt(previous, "spec");
  dropUnusedFields(spec, before);
  if (spec["type"] === "ExternalName") {
    for (const field of ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"]) delete spec[field];
  } else {
    const allocated = before["clusterIP"] === "None" ? "" : textAt(before, "clusterIP");
    const address = textAt(spec, "clusterIP") || textAt(spec, "clusterIPs", 0) || allocated;
    if (address !== "") fillFamilies(Object.assign(spec, { clusterIP: address, clusterIPs: [address] }));
  }
  const ports = listAt(spec, "ports").filter(isMap);
  const oldPorts = listAt(before, "ports");
  const renamed = oldPorts.filter((old) => !ports.some(({ name }) => name === at(old, "name")));
  if (!isExposed(textAt(before, "type"))) return;
  for (const port of ports) {
    if (!isExposed(textAt(spec, "type"))) delete port["nodePort"];
    else if (spec["allocateLoadBalancerNodePorts"] !== false)
      port["nodePort"] ??= inheritedPort(port, ports, oldPorts, renamed);
  }
}

/** For an object without a record of its last manifest, in which the fields of the cluster cannot be told from removed ones. Changes `next`. */
export function keepKnownFields(next: KubeObject, previous: KubeObject): void {
  const { annotations = {}, finalizers } = previous.metadata;
  const assigned = Object.entries(annotations).filter(([key]) => assignedAnnotation.test(key));
  if (assigned.length > 0)
    next.metadata.annotations = { ...Object.fromEntries(assigned), ...next.metadata.annotations };
  if (finalizers !== undefined)
    next.metadata.finalizers = [...new Set([...finalizers, ...(next.metadata.finalizers ?? [])])];
  if (next["type"] === "kubernetes.io/service-account-token" && previous["type"] === next["type"])
    next["data"] = { ...mapAt(previous, "data"), ...mapAt(next, "data") };
}

/** `next` with the fields that stay whatever the last manifest has stated. Changes it. */
export function withAssignedFields(kind: Kind, next: KubeObject, previous: KubeObject): KubeObject {
  if (kind.custom !== undefined) return next;
  // Nothing rests on the class and the volume of a claim that is not bound.
  const isPendingClaim = kind.kind === "PersistentVolumeClaim" && textAt(previous, "status", "phase") === "Pending";
  for (const field of isPendingClaim ? [] : (assignedFields[kind.kind] ?? []))
    mapAt(next, "spec")[field] ??= at(previous, "spec", field);
  switch (kind.kind) {
    case "Service":
      keepAddresses(next, previous);
      return next;
    case "Job":
      return at(previous, "spec", "selector") === undefined ? next : untyped(withJobSelector(typed(next)));
    case "ClusterRole":
      return next["aggregationRule"] === undefined ? next : { ...next, rules: previous["rules"] };
    case "PersistentVolume":
    case "PersistentVolumeClaim":
      return untyped(withServerFields(typed(next), typed(previous)));
    default:
      return next;
  }
}
