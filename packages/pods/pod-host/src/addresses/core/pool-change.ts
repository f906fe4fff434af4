/** Turns an order into the next pool, and finds out what that does to the users of the present one. */
import { ipv4Number } from "@revoada/utils";
import { type AddressPool, isInSubnet, presentAddress } from "@revoada/workload/internal/objects";
import type { AddressMove, AddressOrder } from "../report.ts";
import type { NodeFit } from "./fit.ts";
import { recordMoves, successorsOf } from "./pool-move.ts";
import { isAddress, refuse } from "./pool.ts";

/** A Service of the built-in load balancer. */
export interface Balancer {
  /** `namespace/name`. */
  readonly service: string;
  readonly ip: string | undefined;
  /** Its `loadBalancerIP`. */
  readonly asked: string | undefined;
}

/** An order whose ranges have been checked, and the cluster that it meets. */
export interface PoolOrder {
  readonly order: AddressOrder;
  /** Those of the order's pool, if it has one. */
  readonly addresses: readonly string[] | undefined;
  readonly balancers: readonly Balancer[];
  readonly nodes: readonly NodeFit[];
}

export interface PoolChange {
  readonly spec: Omit<AddressPool, "apiAddress">;
  readonly moves: readonly AddressMove[];
  /** The named witness, if it is given up. */
  readonly formerWitness: string | undefined;
}

/** The address that a Service has in the pool, or that it asks for while the nodes' own addresses serve it. */
function addressOf({ ip, asked }: Balancer, pool: AddressPool): string | undefined {
  if (ip === undefined) return undefined;
  const address = presentAddress(pool, asked ?? ip);
  return asked !== undefined || pool.addresses.includes(address) ? address : undefined;
}

function refuseStranding(moves: readonly AddressMove[]): void {
  for (const { from, to, pinned } of moves) {
    if (pinned.length === 0) continue;
    const asks = `${pinned.join(", ")} would be down: loadBalancerIP asks for ${from}`;
    if (to === undefined)
      refuse(`${asks}, and the new pool has no free address in its place. Give a larger pool, or add --force`);
  }
}

/** A witness that is on no node's link any more would leave holders without one. Nothing tells which host has taken its place. */
function isLeftBehind(witness: string, nodes: readonly NodeFit[]): boolean {
  const subnets = nodes.flatMap(({ offer }) => offer?.subnets ?? []);
  return isAddress(witness) && subnets.length > 0 && !subnets.some((one) => isInSubnet(witness, one));
}

/** Throws `ADDRESS_INVALID`. */
export function changePool(before: AddressPool, given: PoolOrder): PoolChange {
  const { order, addresses = before.addresses } = given;
  const { pool: ranges = before.ranges, loadBalancer = before.loadBalancer } = order;
  const isNewPool = given.addresses !== undefined && addresses.length > 0;
  const balancers = before.loadBalancer && loadBalancer ? given.balancers : [];
  const users = Map.groupBy(balancers, (one) => addressOf(one, before));
  const used = isNewPool ? [...new Set([before.apiAddress, ...users.keys()])].filter((one) => one !== undefined) : [];
  // A Service may have been changed ahead of the pool. It can share the first address with the APIs.
  const awaited = balancers.flatMap(({ asked = "" }) => (addresses.indexOf(asked) > 0 ? asked : []));
  const successors = successorsOf(before.addresses, addresses, [...used, ...awaited]);

  // Kubeconfigs name the address, so a pool that grows must not move it.
  const followed = before.apiAddress && (successors.get(before.apiAddress) ?? before.apiAddress);
  const kept = addresses.find((one) => one === followed) ?? (before.api === "none" ? "none" : "auto");
  const api = order.api ?? kept;
  if (isAddress(api) && !addresses.includes(api)) refuse(`the API address ${api} is not in the pool`);

  const moves = used
    .filter((from) => !addresses.includes(from))
    .toSorted((one, other) => ipv4Number(one) - ipv4Number(other))
    .map((from): AddressMove => {
      const services = users.get(from) ?? [];
      const to = successors.get(from);
      const hasApi = from === before.apiAddress && to === (api === "auto" ? addresses[0] : api);
      return {
        from,
        to,
        users: [...(hasApi ? ["api"] : []), ...services.map(({ service }) => service)],
        pinned: services.filter(({ asked }) => asked !== undefined).map(({ service }) => service),
      };
    })
    .filter((move) => move.users.length > 0);
  if (order.force !== true) refuseStranding(moves);

  const hasMoved = isNewPool && before.addresses.some((one) => !addresses.includes(one));
  const dropsWitness = order.witness === undefined && hasMoved && isLeftBehind(before.witness, given.nodes);
  const witness = order.witness ?? (dropsWitness ? "auto" : before.witness);
  if (addresses.includes(witness)) refuse(`the witness ${witness} is in the pool`);

  const moved = recordMoves(before, addresses, successors);
  return {
    spec: { ranges, addresses, api, witness, loadBalancer, ...(Object.keys(moved).length > 0 && { moved }) },
    moves,
    formerWitness: dropsWitness ? before.witness : undefined,
  };
}
