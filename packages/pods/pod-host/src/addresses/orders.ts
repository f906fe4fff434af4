/** `revoada address set` and `list`. */
import { readFile } from "node:fs/promises";
import { type CatalogObject, type ServiceHost } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { type Schema, validate } from "@revoada/service-kit";
import { hostOf, unlessMissing } from "@revoada/utils";
import { ownInterfaces } from "@revoada/utils/node";
import { faultOf, isDecodable } from "@revoada/workload/internal/controller";
import {
  type AddressPool,
  addressPoolRef,
  type Node,
  PodPaths,
  presentAddress,
  readAddressPool,
  type Service,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { programsKey } from "../keys.ts";
import { type Claim, claimKind, readClaim } from "./core/claim.ts";
import { checkPoolFit } from "./core/fit.ts";
import { holderAt, problemAt } from "./core/offers.ts";
import { type Balancer, changePool, type PoolOrder } from "./core/pool-change.ts";
import { checkAddressPool, isAddress, type PoolSurroundings, refuse } from "./core/pool.ts";
import { failedAskers } from "./core/probes.ts";
import { remedyAt, subnetRemedy } from "./core/remedy.ts";
import { routersIn } from "./core/routers.ts";
import { askNodeFits } from "./node-fits.ts";
import type { AddressOrder, AddressReport } from "./report.ts";

/** What the pool of floating addresses needs of a node. */
export type AddressNode = Pick<ServiceHost, "objects" | "nodes" | "service" | "signal"> &
  Partial<Pick<ServiceHost, "node" | "transport">>;

/** The addresses are checked apart, because their error is `ADDRESS_INVALID`. */
type UncheckedOrder = Omit<AddressOrder, "api" | "witness"> & { readonly api?: unknown; readonly witness?: unknown };

const orderSchema: Schema<unknown, UncheckedOrder> = (v) =>
  v.strictObject({
    pool: v.optional(v.array(v.string())),
    loadBalancer: v.optional(v.boolean()),
    api: v.optional(v.unknown()),
    witness: v.optional(v.unknown()),
    force: v.nullish(v.boolean(), false),
    dryRun: v.nullish(v.boolean(), false),
  });

function checkChoice(name: string, given: unknown): string | undefined {
  if (given === undefined || given === "auto" || given === "none" || isAddress(given)) return given;
  return refuse(`${name} must be an IPv4 address, auto or none, not ${JSON.stringify(given)}`);
}

async function readOrder(value: unknown): Promise<AddressOrder> {
  const order = await validate(orderSchema, value ?? {}, "address");
  return { ...order, api: checkChoice("api", order.api), witness: checkChoice("witness", order.witness) };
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
    routers: routersIn((await readFile("/proc/net/route", "utf8").catch(unlessMissing)) ?? ""),
    podRange: context.service(programsKey)?.podRange,
    serviceRange: range?.cidrs?.[0],
  };
}

async function listBalancers(context: AddressNode): Promise<readonly (Balancer & { readonly reason: string })[]> {
  return (await listValid(context, "", "Service"))
    .map((item) => objectOf<Service>(item))
    .filter(({ spec }) => spec?.type === "LoadBalancer" && spec.loadBalancerClass === undefined)
    .map(({ metadata, spec, status }) => ({
      service: `${metadata.namespace}/${metadata.name}`,
      ip: (status?.loadBalancer as { ingress?: { ip?: string }[] } | undefined)?.ingress?.[0]?.ip,
      asked: isAddress(spec?.loadBalancerIP) ? spec.loadBalancerIP : undefined,
      reason: status?.conditions?.map(({ message }) => message).join("; ") || "not assigned yet",
    }));
}

async function checkOrder(context: AddressNode, order: AddressOrder): Promise<PoolOrder> {
  if (order.pool === undefined || order.pool.length === 0)
    return { order, addresses: order.pool, balancers: [], nodes: [] };
  const nodes = await askNodeFits(context);
  const around = await surroundingsOf(context);
  const nodeAddresses = [...around.nodeAddresses, ...nodes.flatMap(({ offer }) => offer?.subnets ?? [])];
  const addresses = checkAddressPool(order.pool, { ...around, nodeAddresses });
  return { order, addresses, balancers: await listBalancers(context), nodes };
}

/** Checks an {@link AddressOrder} and stores it. Rejects with `ADDRESS_INVALID`, and then changes nothing. */
export async function setAddresses(context: AddressNode, given: unknown): Promise<AddressReport> {
  const order = await readOrder(given);
  const checked = await checkOrder(context, order);
  const { group, kind, name } = addressPoolRef;
  let next: AddressPool | undefined;
  let outcome: Partial<AddressReport> = {};
  const claims = order.pool === undefined || order.dryRun ? [] : await listValid(context, group, claimKind);
  let leftOver: readonly CatalogObject[] = [];
  const change: Parameters<typeof updateObject>[2] = (current) => {
    const before = readAddressPool(current !== undefined && isDecodable(current) ? current.value : undefined);
    if (!order.force) checkPoolFit(checked.addresses ?? [], checked.nodes, order.loadBalancer ?? before.loadBalancer);
    const { spec, moves, formerWitness } = changePool(before, checked);
    next = readAddressPool({ spec });
    leftOver = claims.filter(({ ref }) => !before.addresses.includes(ref.name));
    const formerApi = next.apiAddress === before.apiAddress ? undefined : before.apiAddress;
    outcome = {
      ...(moves.length > 0 && { moves }),
      ...(formerApi && { formerApi }),
      ...(formerWitness && { formerWitness }),
    };
    return order.dryRun ? "keep" : { apiVersion: `${group}/v1`, kind, metadata: { name }, spec };
  };
  await updateObject(context.objects, addressPoolRef, change, { signal: context.signal });
  // The claim of an address from an earlier pool would make its next holder wait for witnesses that may be gone.
  for (const { ref, revision } of leftOver)
    await context.objects.write(
      { expect: [{ ref, revision }], writes: [{ type: "delete", ref }] },
      { signal: context.signal },
    );
  return { ...(await listAddresses(context, next)), ...outcome };
}

/** The cluster's floating addresses. Needs no quorum. */
export async function listAddresses(context: AddressNode, known?: AddressPool): Promise<AddressReport> {
  const { group, kind, name } = addressPoolRef;
  const pool =
    known ?? readAddressPool((await listValid(context, group, kind)).find(({ ref }) => ref.name === name)?.value);
  const claims = await listValid(context, group, claimKind);
  const balancers = pool.loadBalancer ? await listBalancers(context) : [];
  const alive = context.nodes.list().filter(({ isAlive }) => isAlive);
  const paths = new PodPaths(alive, context.nodes.formation());
  const claimAt = (address: string): Claim | undefined =>
    readClaim(claims.find(({ ref }) => ref.name === address)?.value["spec"]);
  const addresses = pool.addresses.flatMap((address, position) => {
    const services = balancers
      .filter(({ ip }) => ip !== undefined && presentAddress(pool, ip) === address)
      .map(({ service }) => service);
    const users = address === pool.apiAddress ? ["api", ...services] : services;
    if (users.length === 0) return [];
    const claim = claimAt(address);
    const holder = holderAt(position, claim, alive);
    return {
      address,
      users,
      holder: holder?.name,
      witnesses: claim?.witnesses ?? [],
      problem: problemAt(position, holder, alive, context.nodes.leader() !== undefined),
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
  const used = new Map(addresses.map(({ address }) => [address, claimAt(address)]));
  const moved = subnetRemedy({ pool: pool.addresses, used, alive });
  // With a pool, the nodes' own addresses only stand in for one that no node can hold.
  const waits = ({ ip }: Balancer): boolean =>
    ip === undefined || (pool.addresses.length > 0 && !pool.addresses.includes(presentAddress(pool, ip)));
  return {
    pool: pool.ranges,
    api: pool.apiAddress,
    witness: pool.witness,
    loadBalancer: pool.loadBalancer,
    free: pool.addresses.length - addresses.length,
    addresses: addresses.map((one) => ({ ...one, remedy: remedyAt(one.address, moved, alive) })),
    pending: balancers.filter(waits).map(({ service, reason }) => ({ service, reason })),
  };
}
