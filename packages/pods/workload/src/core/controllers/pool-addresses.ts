/** Chooses the floating address of a load balancer. */
import { mayHoldAddress, readAddressOffer } from "../../contract/address-offer.ts";
import { type AddressPool, apiAddressReason, presentAddress } from "../../contract/address-pool.ts";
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

/** A router may hand an address of the pool to a node. A worker is not believed, or it could empty the pool. */
function belongsToNode(address: string, { members }: ClusterView): boolean {
  return [...members.values()]
    .filter(({ record }) => record?.limitedTo === undefined)
    .some(({ addressOffer }) => readAddressOffer(addressOffer)?.subnets.some((own) => own.startsWith(`${address}/`)));
}

/** After a move of the pool, the users of an address's predecessor may not have arrived yet. */
function isFree(address: string, service: Service, pool: AddressPool, view: ClusterView): boolean {
  if (address === pool.apiAddress || otherUsers(address, service, view).length > 0) return false;
  if (belongsToNode(address, view)) return false;
  return Object.entries(pool.moved ?? {}).every(
    ([from, to]) => to !== address || otherUsers(from, service, view).length === 0,
  );
}

/**
 * Whether a Service should go to the address that it was assigned. `undecided` lasts until the nodes have checked their machines. One that has the
 * address keeps it while a link is down or the nodes are in another subnet: it could not get the same one back.
 */
export function prospectOf(address: string, service: Service, view: ClusterView): "served" | "undecided" | "no-holder" {
  const isLocal = service.spec?.externalTrafficPolicy === "Local";
  const members = [...view.members.values()]
    .filter(({ record }) => isLocal || record?.limitedTo === undefined)
    .map(({ isAlive, addressOffer }) => ({ isAlive, offer: readAddressOffer(addressOffer) }));
  if (members.length === 0) return "served";
  if (ingressOf(service).includes(address))
    return members.every(({ offer }) => offer?.holds === "none") ? "no-holder" : "served";
  const checked = members.filter(({ isAlive, offer }) => (offer === undefined ? isAlive : offer.holds !== "unchecked"));
  if (checked.some(({ offer }) => mayHoldAddress(offer, address))) return "served";
  return members.some(({ isAlive, offer }) => isAlive && offer?.holds === "unchecked") ? "undecided" : "no-holder";
}

/** For a Service whose address no node can hold. */
export function withoutHolder(address: string): Assignment {
  return { reason: "NoHolder", message: `no node can hold ${address}, so the nodes' own addresses serve it` };
}

/** The address of {@link withoutHolder}, which the Service gets back if it is still free. */
function awaitedBy({ status }: Service): readonly string[] {
  return (
    status?.conditions?.flatMap(({ message = "" }) => /^no node can hold ([\d.]+),/.exec(message)?.[1] ?? []) ?? []
  );
}

/** The address that it asks for, else the one that it has, else a free one, else that of the APIs. */
export function assignAddress(service: Service, pool: AddressPool, view: ClusterView): Assignment {
  const named = service.spec?.loadBalancerIP || undefined;
  const asked = named && presentAddress(pool, named);
  if (asked !== undefined && !pool.addresses.includes(asked))
    return {
      reason: "AddressNotInPool",
      message: `loadBalancerIP ${named} is not in the pool ${pool.ranges.join(", ")}`,
    };
  const conflictAt = (address: string): string | undefined => whyNotShared(address, service, pool, view);
  const address =
    asked ??
    ingressOf(service)
      .map((one) => presentAddress(pool, one))
      .find((one) => pool.addresses.includes(one) && conflictAt(one) === undefined) ??
    [...awaitedBy(service).map((one) => presentAddress(pool, one)), ...pool.addresses].find(
      (one) => pool.addresses.includes(one) && isFree(one, service, pool, view),
    ) ??
    pool.apiAddress;
  const full = `the pool ${pool.ranges.join(", ")} has no free address`;
  if (address === undefined) return { reason: "PoolExhausted", message: full };
  const conflict = conflictAt(address);
  const reason = address === pool.apiAddress ? apiAddressReason : "AddressAssigned";
  const moved = asked === named ? "" : `, to which the pool has moved loadBalancerIP ${named}`;
  if (conflict === undefined) return { address, reason, message: `assigned ${address}${moved}` };
  return asked === undefined
    ? { reason: "PoolExhausted", message: `${full}, and ${conflict}` }
    : { reason: "AddressInUse", message: conflict };
}
