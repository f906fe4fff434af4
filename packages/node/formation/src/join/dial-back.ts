/** The leader connects to a newcomer before it admits it. A member that nobody can dial would get no entries of the log. */
import { type Address, FabricError, type NodeId } from "@revoada/fabric";
import { isLoopback } from "@revoada/utils";
import type { ClusterLayers } from "../parts.ts";

/** `always` also refuses a worker or observer, which can do without being dialled; `unlimited` refuses only the others. */
export type DialBack = "always" | "unlimited";

/** Why a newcomer was not found at one of its addresses. */
export interface DialFailure {
  readonly address: Address;
  readonly why: string;
}

const dialTimeoutMs = 4_000;
const otherKey = "another node answers there";

/** Resolves with no failures as soon as the node proves its key at one of the addresses. */
export async function dialBack(
  identify: NonNullable<ClusterLayers["identify"]>,
  node: NodeId,
  addresses: readonly Address[],
): Promise<readonly DialFailure[]> {
  const found = Promise.withResolvers<readonly DialFailure[]>();
  const attempts = addresses.map(async (address): Promise<DialFailure> => {
    const answer = await identify(address, { timeoutMs: dialTimeoutMs });
    if ("peer" in answer && answer.peer === node) found.resolve([]);
    return { address, why: "why" in answer ? answer.why : otherKey };
  });
  return Promise.race([found.promise, Promise.all(attempts)]);
}

const systemCauses: Readonly<Record<string, string>> = {
  ECONNREFUSED: "the connection is refused",
  ENETUNREACH: "the cluster has no route to it",
  EHOSTUNREACH: "no host answers there",
  ENOTFOUND: "the cluster cannot resolve the name",
  EAI_AGAIN: "the cluster cannot resolve the name",
};

function remedyFor(failures: readonly DialFailure[]): string {
  if (failures.every(({ address }) => isLoopback(address)))
    return "give --listen with an address of this machine that the others reach";
  const port = failures[0]?.address.split(":").at(-1);
  return (
    `open TCP port ${port} to the cluster's machines, or give --listen with an address that they reach. ` +
    `Behind NAT, join over a VPN, or forward that port and give --advertise PUBLIC-ADDRESS:${port}`
  );
}

/** The error for the newcomer. */
export function dialBackError(failures: readonly DialFailure[]): FabricError {
  const places = failures.map(({ address, why }) => `${address} (${systemCauses[why] ?? why})`).join(" or ");
  return new FabricError(
    "JOIN_DIAL_BACK_FAILED",
    `this node was not admitted, because the cluster cannot connect to it at ${places}: ${remedyFor(failures)}`,
  );
}
