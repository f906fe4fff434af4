/** Chooses the floating address of a load balancer. */
import { type AddressPool, apiAddressReason } from "../../contract/address-pool.ts";
import { isSame } from "../../helpers/canonical.ts";
import { refOf } from "../../helpers/objects.ts";
import type { Service } from "../../types/service.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { loadBalancersByAddress } from "../engine/lookups.ts";
import { selectsPods } from "./endpoints/endpoints.ts";
import { ingressOf, portsOf } from "./load-balancer.ts";

/** An address, or why there is none. */
export interface Assignment {
  readonly address?: string;
  readonly reason: string;
  readonly message: string;
}

function otherUsers(address: string, service: Service, { index }: ClusterView): readonly Service[] {
  const own = index.get(refOf(service));
  return index.find(loadBalancersByAddress, address).flatMap((item) => (item === own ? [] : item.object));
}

/** Then a node that has a pod of one has a pod of the other, and one address can follow both. */
function selectSamePods(one: Service, other: Service): boolean {
  const isSameNamespace = one.metadata.namespace === other.metadata.namespace;
  return isSameNamespace && selectsPods(one) && isSame(one.spec?.selector, other.spec?.selector);
}

function whyNotShared(address: string, service: Service, pool: AddressPool, view: ClusterView): string | undefined {
  const ports = portsOf(service);
  const isApi = address === pool.apiAddress;
  const apiPort = (isApi ? [...view.members.values()] : [])
    .flatMap(({ record, apiPorts = [] }) => (record?.limitedTo === undefined ? apiPorts : []))
    .find((port) => ports.includes(`${port}/TCP`));
  if (apiPort !== undefined) return `port ${apiPort}/TCP of ${address} is used by the cluster's API`;
  for (const other of otherUsers(address, service, view)) {
    const user = `Service ${other.metadata.namespace}/${other.metadata.name}`;
    const port = portsOf(other).find((one) => ports.includes(one));
    if (port !== undefined) return `port ${port} of ${address} is used by ${user}`;
    if (!isApi && other.metadata.namespace !== service.metadata.namespace)
      return `${address} belongs to ${user}, in another namespace`;
    const areLocal = [service, other].every(({ spec }) => spec?.externalTrafficPolicy === "Local");
    if (areLocal && !selectSamePods(service, other))
      return `${address} already follows the pods of ${user}, which has another selector`;
  }
  return undefined;
}

/** The address that it asks for, else the one that it has, else a free one, else that of the APIs. */
export function assignAddress(service: Service, pool: AddressPool, view: ClusterView): Assignment {
  const asked = service.spec?.loadBalancerIP || undefined;
  if (asked !== undefined && !pool.addresses.includes(asked))
    return {
      reason: "AddressNotInPool",
      message: `loadBalancerIP ${asked} is not in the pool ${pool.ranges.join(", ")}`,
    };
  const conflictAt = (address: string): string | undefined => whyNotShared(address, service, pool, view);
  const address =
    asked ??
    ingressOf(service).find((one) => pool.addresses.includes(one) && conflictAt(one) === undefined) ??
    pool.addresses.find((one) => one !== pool.apiAddress && otherUsers(one, service, view).length === 0) ??
    pool.apiAddress;
  const full = `the pool ${pool.ranges.join(", ")} has no free address`;
  if (address === undefined) return { reason: "PoolExhausted", message: full };
  const conflict = conflictAt(address);
  const reason = address === pool.apiAddress ? apiAddressReason : "AddressAssigned";
  if (conflict === undefined) return { address, reason, message: `assigned ${address}` };
  return asked === undefined
    ? { reason: "PoolExhausted", message: `${full}, and ${conflict}` }
    : { reason: "AddressInUse", message: conflict };
}
