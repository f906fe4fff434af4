import { FabricError, isFabricError } from "@revoada/fabric";
import { addressList, type AddressReport, addressSet, checkAddressPool } from "@revoada/pod-host/internal/client";
import { ignore } from "@revoada/utils";
import { addressPoolRef } from "@revoada/workload/internal/objects";
import type { NodeClient } from "../client.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { runsAsRoot } from "../service/install.ts";
import { contains, type HostAddress, hostAddresses } from "./host-address.ts";
import { dnsRecordsNote } from "./visitors.ts";

/** Throws `ADDRESS_INVALID` if the cluster would refuse the pool, or this machine could not hold its addresses. */
export function checkPool(
  pool: readonly string[],
  config: NodeConfig,
  peers: readonly string[],
  own: readonly HostAddress[] = hostAddresses(),
): void {
  const { podRange, faces = [], addressInterface } = config;
  const networks = own.map(({ cidr }) => cidr);
  const serviceRange = faces.map((face) => face["serviceRange"]).find((range) => typeof range === "string");
  const addresses = checkAddressPool(pool, { nodeAddresses: [...networks, ...peers], podRange, serviceRange });
  if (addresses.length === 0 || addressInterface === "none") return;
  if (!runsAsRoot(config))
    throw new FabricError(
      "ADDRESS_INVALID",
      "a service without programs does not run as root, and can hold no address: give --pod-network direct, or --address-interface none",
    );
  const foreign = addresses.find((address) => !networks.some((cidr) => contains(cidr, address)));
  if (foreign !== undefined && addressInterface === undefined)
    throw new FabricError(
      "ADDRESS_INVALID",
      `${foreign} is in no network of this machine (${networks.join(", ")}): correct --pool, or give --address-interface`,
    );
}

/** The line may be from before the pool has moved, and a cluster that has a pool keeps it. */
export function checkJoinPool(pool: readonly string[], config: NodeConfig, peers: readonly string[]): void {
  try {
    checkPool(pool, config, peers);
  } catch (error) {
    if (!isFabricError(error, "ADDRESS_INVALID")) throw error;
    throw new FabricError(error.code, `${error.message}. If the cluster has a pool, leave out --pool`, {
      cause: error,
    });
  }
}

/** What to say where a pool was asked for and may not be set. */
export function missingPoolNote(pool: readonly string[]): string {
  return `the pool may not be set: repeat this command, or run revoada address set --pool ${pool.join(",")}`;
}

/** What to say where no pool was given. Undefined if the cluster has one, or the node cannot tell. */
export async function noPoolNote(node: NodeClient): Promise<string | undefined> {
  const report = await addressList.call(node.control).catch(ignore("the node may have no quorum"));
  if (report?.pool.length !== 0) return undefined;
  return (
    (await dnsRecordsNote(node)) ??
    "the cluster has no pool of floating addresses; revoada address set --pool RANGE gives it one"
  );
}

/** Sets the pool of a cluster that never had one: an old join line must not undo what an operator has set since. Resolves with the outcome. */
export async function offerPool(node: NodeClient, pool: readonly string[]): Promise<string> {
  let made: AddressReport | undefined;
  try {
    // Unlike `address.list`, this read is current on a node that is still catching up.
    await node.face.get(addressPoolRef, { format: "json" });
  } catch (error) {
    if (!isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) throw error;
    try {
      made = await addressSet.call(node.control, { pool });
    } catch (refusal) {
      // The machine is a member by now, and its apps will answer at the nodes' own addresses.
      if (!isFabricError(refusal, "ADDRESS_INVALID")) throw refusal;
      return `the pool is not set, because revoada address set --pool ${pool.join(",")} was refused: ${refusal.message}`;
    }
  }
  const { pool: present, api = "no floating address" } = made ?? (await addressList.call(node.control));
  return present.join() === pool.join()
    ? `the pool is ${pool.join(", ")}, and the APIs have ${api}`
    : `the cluster keeps its pool (${present.join(", ") || "none"}); revoada address set changes it`;
}
