/** Whether the backups outlast machines of the cluster. */
import type { ClusterNode, OverviewRepository } from "@revoada/fabric";
import type { Outage } from "./prediction.ts";
import { isKnownAs, type Server, serverIn } from "./servers.ts";

const elsewhere = "keep the backups outside the cluster: revoada backup configure --repository LOCATION";

/** Such as `s3.amazonaws.com` and `storage.googleapis.com`. Neither belongs to a machine that is called s3 or storage. */
function isOfProvider(location: string): boolean {
  return /^s3:(https:\/\/)?(s3|storage)(\.[\w-]+){2,}(\/|$)/.test(location);
}

/** Undefined for a directory, and for the locations that name a provider's bucket instead of a host. */
export function serverOfRepository({ location }: OverviewRepository): Server | undefined {
  const [, rest] = /^(?:rest|s3|sftp):(.*)/.exec(location) ?? [];
  return rest === undefined ? undefined : serverIn(rest);
}

export function repositoryOutage(cause: string): Outage {
  return {
    ...{ id: "backup/repository", kind: "backup", subject: "the backups", reason: "only-repository" },
    cause,
    remedy: elsewhere,
  };
}

/** Present if the repository is on one of the lost machines, or only they can reach it. */
export function lostRepository(repository: OverviewRepository, lost: readonly ClusterNode[]): Outage | undefined {
  const { location, holders = [] } = repository;
  const machineOf = (host: string | undefined): string | undefined =>
    lost.find((node) => host !== undefined && isKnownAs(node, host))?.name;
  const onDiskOf = (node: string): Outage => repositoryOutage(`the repository ${location} is only on node ${node}`);
  const serving = isOfProvider(location) ? undefined : machineOf(serverOfRepository(repository)?.host);
  if (serving !== undefined) return onDiskOf(serving);
  const isLost = (name: string): boolean => lost.some((node) => node.name === name);
  // A master that has it on its own disk serves those that mount it, under whatever name.
  const onDisks = holders.filter(({ server }) => server === undefined).map(({ node }) => node);
  const [owner] = onDisks;
  if (owner !== undefined) return onDisks.every(isLost) ? onDiskOf(owner) : undefined;
  const [first] = holders;
  if (first === undefined || !holders.every(({ node, server }) => isLost(node) || machineOf(server))) return undefined;
  const fileServer = machineOf(first.server);
  if (fileServer !== undefined) return onDiskOf(fileServer);
  return {
    ...repositoryOutage(`only node ${first.node} has mounted the repository ${location}`),
    reason: "shared-volume",
    remedy: `mount ${location} on another master too`,
  };
}
