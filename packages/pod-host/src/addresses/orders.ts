/** `revoada address set` and `list`. */
import { type CatalogObject, InvalidValueError, type ServiceHost } from "@revoada/fabric";
import { ownInterfaces } from "@revoada/fabric/node";
import { updateObject } from "@revoada/fabric/objects";
import { FieldReader, hostOf } from "@revoada/fabric/util";
import { faultOf } from "@revoada/workload/admission";
import { isDecodable } from "@revoada/workload/controller";
import { type AddressPool, addressPoolRef, readAddressPool } from "@revoada/workload/conventions";
import { type Node, objectOf, type Service } from "@revoada/workload/objects";
import { PodPaths } from "@revoada/workload/unstable/paths";
import { programsKey } from "../keys.ts";
import { claimKind, readClaim } from "./core/claim.ts";
import { holderAt, problemAt } from "./core/offers.ts";
import { checkAddressPool, isAddress, type PoolSurroundings, refuse } from "./core/pool.ts";
import { failedAskers } from "./core/probes.ts";
import type { AddressOrder, AddressReport } from "./report.ts";

/** What the pool of floating addresses needs of a node. */
export type AddressNode = Pick<ServiceHost, "objects" | "nodes" | "service" | "signal">;

function readOrder(value: unknown): AddressOrder {
  const fields = new FieldReader(value ?? {}, "address");
  const choice = (name: string): string | undefined =>
    fields.optional(name, (given) =>
      given === "auto" || given === "none" || isAddress(given)
        ? given
        : refuse(`${name} must be an IPv4 address, auto or none, not ${JSON.stringify(given)}`),
    );
  const pool = fields.optional("pool", (given, path) => {
    if (Array.isArray(given) && given.every((one) => typeof one === "string")) return given;
    throw new InvalidValueError(path, given, "a list of address ranges");
  });
  const loadBalancer = fields.optional("loadBalancer", () => fields.boolean("loadBalancer"));
  const order = {
    pool,
    loadBalancer,
    api: choice("api"),
    witness: choice("witness"),
    dryRun: fields.boolean("dryRun", false),
  };
  fields.finish();
  return order;
}

/** Needs no quorum. */
async function listValid(
  { objects, signal }: AddressNode,
  group: string,
  kind: string,
): Promise<readonly CatalogObject[]> {
  const { items } = await objects.list({ group, kind }, { consistency: "stale", signal });
  return items.filter((item) => isDecodable(item) && faultOf(item.ref, item.value) === undefined);
}

async function surroundingsOf(context: AddressNode): Promise<PoolSurroundings> {
  const ranges = await listValid(context, "networking.k8s.io", "ServiceCIDR");
  const range = ranges.find(({ ref }) => ref.name === "kubernetes")?.value["spec"] as { cidrs?: string[] } | undefined;
  // Gossip may have forgotten a node that is down.
  const registered = (await listValid(context, "", "Node")).flatMap(
    (item) => objectOf<Node>(item).status?.addresses ?? [],
  );
  return {
    nodeAddresses: [
      ...context.nodes.list().flatMap(({ addresses }) => addresses.map(hostOf)),
      ...registered.map(({ address }) => address),
      ...ownInterfaces().flatMap(({ cidr }) => cidr ?? []),
    ],
    podRange: context.service(programsKey)?.podRange,
    serviceRange: range?.cidrs?.[0],
  };
}

/** Checks an {@link AddressOrder} and stores it. Rejects with `ADDRESS_INVALID`, and then changes nothing. */
export async function setAddresses(context: AddressNode, given: unknown): Promise<AddressReport> {
  const order = readOrder(given);
  const checked = order.pool && checkAddressPool(order.pool, await surroundingsOf(context));
  const { group, kind, name } = addressPoolRef;
  let next: AddressPool | undefined;
  const change: Parameters<typeof updateObject>[2] = (current) => {
    const before = readAddressPool(current !== undefined && isDecodable(current) ? current.value : undefined);
    const addresses = checked ?? before.addresses;
    const { pool: ranges = before.ranges, witness = before.witness, loadBalancer = before.loadBalancer } = order;
    // Kubeconfigs name the address, so a pool that grows must not move it.
    const kept = addresses.find((one) => one === before.apiAddress) ?? (before.api === "none" ? "none" : "auto");
    const api = order.api ?? kept;
    if (isAddress(api) && !addresses.includes(api)) refuse(`the API address ${api} is not in the pool`);
    if (addresses.includes(witness)) refuse(`the witness ${witness} is in the pool`);
    const spec = { ranges, addresses, api, witness, loadBalancer };
    next = readAddressPool({ spec });
    return order.dryRun ? "keep" : { apiVersion: `${group}/v1`, kind, metadata: { name }, spec };
  };
  await updateObject(context.objects, addressPoolRef, change, { signal: context.signal });
  return listAddresses(context, next);
}

/** The cluster's floating addresses. Needs no quorum. */
export async function listAddresses(context: AddressNode, known?: AddressPool): Promise<AddressReport> {
  const { group, kind, name } = addressPoolRef;
  const pool =
    known ?? readAddressPool((await listValid(context, group, kind)).find(({ ref }) => ref.name === name)?.value);
  const claims = await listValid(context, group, claimKind);
  const balancers = (pool.loadBalancer ? await listValid(context, "", "Service") : [])
    .map((item) => objectOf<Service>(item))
    .filter(({ spec }) => spec?.type === "LoadBalancer" && spec.loadBalancerClass === undefined)
    .map(({ metadata, status }) => ({
      service: `${metadata.namespace}/${metadata.name}`,
      ip: (status?.loadBalancer as { ingress?: { ip?: string }[] } | undefined)?.ingress?.[0]?.ip,
      reason: status?.conditions?.map(({ message }) => message).join("; ") || "not assigned yet",
    }));
  const alive = context.nodes.list().filter(({ isAlive }) => isAlive);
  const paths = new PodPaths(alive, context.nodes.formation());
  const addresses = pool.addresses.flatMap((address, position) => {
    const services = balancers.filter(({ ip }) => ip === address).map(({ service }) => service);
    const users = address === pool.apiAddress ? ["api", ...services] : services;
    if (users.length === 0) return [];
    const claim = readClaim(claims.find(({ ref }) => ref.name === address)?.value["spec"]);
    const holder = holderAt(position, claim, alive);
    return {
      address,
      users,
      holder: holder?.name,
      witnesses: claim?.witnesses ?? [],
      problem: problemAt(position, holder, alive),
      isUnreachable:
        (holder &&
          failedAskers(
            position,
            alive.filter((one) => one !== holder),
            paths,
          ).length > 0) ||
        undefined,
    };
  });
  return {
    pool: pool.ranges,
    api: pool.apiAddress,
    witness: pool.witness,
    loadBalancer: pool.loadBalancer,
    free: pool.addresses.length - addresses.length,
    addresses,
    pending: balancers.filter(({ ip }) => ip === undefined).map(({ service, reason }) => ({ service, reason })),
  };
}
