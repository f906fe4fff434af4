import { addressPoolRef, readAddressPool } from "../contract/address-pool.ts";
import { ingressOf } from "../core/controllers/load-balancer.ts";
import { serviceLabel } from "../core/engine/lookups.ts";
import { objectOf } from "../helpers/objects.ts";
import type { KubernetesObject } from "../types/meta.ts";
import type { EndpointSlice, Service } from "../types/service.ts";
import type { ObjectChange, RuleContext, Verdict } from "./scope.ts";

/** The record of who holds an address. */
export interface FloatingAddress extends KubernetesObject {
  readonly spec?: { readonly holder?: string; readonly nodeId?: string };
}

/** A node takes only an address that has to follow one of its pods, and never that of the APIs. */
export async function floatingAddressRule(
  { ref, before, after }: ObjectChange<FloatingAddress>,
  { node, objects }: RuleContext,
): Promise<Verdict> {
  if (after !== undefined && (after.spec?.holder !== node.name || after.spec.nodeId !== node.id))
    return "it names another holder";
  if (after !== undefined && Object.keys(after.metadata).length > 1) return "a node sets no metadata of an address";
  if (before?.spec?.holder === node.name) return undefined;
  if (after === undefined) return "another node holds it";
  if (readAddressPool((await objects.get(addressPoolRef))?.value).apiAddress === ref.name)
    return "it is the address of the APIs";
  for (const item of (await objects.list({ group: "", kind: "Service" })).items) {
    const service = objectOf<Service>(item);
    if (service.spec?.externalTrafficPolicy !== "Local" || !ingressOf(service).includes(ref.name)) continue;
    const { name, namespace = "default" } = item.ref;
    const { items } = await objects.list({ group: "discovery.k8s.io", kind: "EndpointSlice", namespace });
    const endpoints = items
      .map((slice) => objectOf<EndpointSlice>(slice))
      .flatMap((slice) => (slice.metadata.labels?.[serviceLabel] === name ? (slice.endpoints ?? []) : []));
    if (endpoints.some(({ nodeName }) => nodeName === node.name)) return undefined;
  }
  return "it follows no pod of this node";
}
