/** What a claim and a class must be like to get a standby volume, and what the cluster must run. */
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { parseQuantity } from "@revoada/utils";
import {
  parseStandbySettings,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type StandbySettings,
  type StorageClass,
} from "@revoada/workload/internal/objects";
import { defaultTiers } from "./core/retention.ts";
import type { StandbyHost } from "./host.ts";
import { type Peers, unsupported } from "./peers.ts";

/** A subvolume's own metadata counts against its limit. */
const minSizeBytes = 16 * 2 ** 20;
const maxSizeBytes = 2 ** 48;

export function refuse(message: string): never {
  throw new VolumeError("VOLUME_REFUSED", message);
}

/** The larger of what the claim asks for and what the volume has. */
export function sizeOf(claim: PersistentVolumeClaim | undefined, volume?: PersistentVolume): number {
  const amounts = [claim?.spec?.resources?.requests, volume?.spec?.capacity];
  const sizes = amounts.map((one) => Math.ceil(parseQuantity(one?.["storage"]) ?? 0));
  return Math.min(Math.max(minSizeBytes, ...sizes), maxSizeBytes);
}

/** Throws if the claim or its class asks for something that a standby volume is not. */
export function settingsFor({ spec = {} }: PersistentVolumeClaim, storageClass: StorageClass): StandbySettings {
  const shared = spec.accessModes?.find((mode) => mode.endsWith("Many"));
  if (shared !== undefined) refuse(`a standby volume is on one node at a time, so it cannot be ${shared}`);
  if (spec.volumeMode === "Block") refuse("a standby volume cannot be a block device");
  if (spec.dataSource || spec.dataSourceRef) refuse("a standby volume cannot have a data source");
  if (!spec.resources?.requests?.["storage"]) refuse("a standby volume needs resources.requests.storage");
  if (storageClass.mountOptions?.length) refuse("a standby volume takes no mountOptions");
  return settingsFrom(storageClass.parameters);
}

/** They name the default history too, because its absence in a record means that an earlier release has written it. */
export function settingsFrom(parameters: unknown): StandbySettings {
  return { history: defaultTiers, ...parseStandbySettings(parameters) };
}

/** As the options of a PersistentVolume, which are texts. */
export function parametersOf({ parameters = {} }: StorageClass): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries<unknown>(parameters).map(([key, value]) => [key, String(value)]));
}

/** The names of the nodes that may lead, or run the controllers. */
export function decidingNodes({ nodes }: Pick<StandbyHost, "nodes">): readonly string[] {
  const deciding = nodes.list().filter((node) => {
    const { role, replica = "none" } = nodes.formation().nodes.get(node.id) ?? {};
    return role === "master" || replica !== "none";
  });
  return deciding.map(({ name }) => name);
}

/** Rejects while a deciding node knows no standby volumes. */
export async function requireSupport(
  host: Pick<StandbyHost, "nodes">,
  peers: Pick<Peers, "reports">,
  id: string,
): Promise<void> {
  for (const [node, report] of await peers.reports(decidingNodes(host), { id, sizeBytes: 0 }))
    if (report === unsupported) refuse(`node ${node}: ${report.refusal}`);
}
