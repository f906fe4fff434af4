/** What a claim and a class must be like to get a standby volume, and what the cluster must run. */
import { isDeepStrictEqual } from "node:util";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { clusterAllows } from "@revoada/utils";
import {
  adjustedParameters,
  convertToAnnotation,
  isAdjustable,
  limitBytesFor,
  parseStandbySettings,
  type PersistentVolume,
  type PersistentVolumeClaim,
  requestStateOf,
  standbyIdOf,
  standbyParametersOf,
  type StandbySettings,
  type StorageClass,
  wishOf,
} from "@revoada/workload/internal/objects";
import { defaultTiers } from "./core/retention.ts";
import type { StandbyHost } from "./host.ts";
import { type Peers, unsupported } from "./peers.ts";

export function refuse(message: string): never {
  throw new VolumeError("VOLUME_REFUSED", message);
}

/** The limit of a volume with these parameters, once it has followed its claim's request. */
export function sizeOf(
  parameters: Readonly<Record<string, string>>,
  claim: PersistentVolumeClaim | undefined,
  volume?: PersistentVolume,
): number {
  const amounts = [claim?.spec?.resources?.requests, volume?.spec?.capacity];
  return Math.max(...amounts.map((one) => limitBytesFor(parameters, one?.["storage"])));
}

/** The parameters that a class gives a claim's volume. Throws if either asks for something that a standby volume is not. */
export function parametersFor(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
): Readonly<Record<string, string>> {
  const { spec = {} } = claim;
  const shared = spec.accessModes?.find((mode) => mode.endsWith("Many"));
  if (shared !== undefined) refuse(`a standby volume is on one node at a time, so it cannot be ${shared}`);
  if (spec.volumeMode === "Block") refuse("a standby volume cannot be a block device");
  if (spec.dataSource || spec.dataSourceRef) refuse("a standby volume cannot have a data source");
  if (!spec.resources?.requests?.["storage"]) refuse("a standby volume needs resources.requests.storage");
  if (storageClass.mountOptions?.length) refuse("a standby volume takes no mountOptions");
  // The options of a PersistentVolume are texts.
  const given = Object.entries<unknown>(storageClass.parameters ?? {}).map(([key, value]) => [key, String(value)]);
  const ofClass: Readonly<Record<string, string>> = Object.fromEntries(given);
  if (isAdjustable(ofClass) && ("maxLoss" in ofClass || "limit" in ofClass))
    refuse("an adjustable storageclass leaves maxLoss and limit to its claims");
  const parameters = adjustedParameters(ofClass, claim);
  parseStandbySettings(parameters);
  return parameters;
}

/** They name the default history too, because its absence in a record means that an earlier release has written it. */
export function settingsFrom(parameters: unknown): StandbySettings {
  return { history: defaultTiers, ...parseStandbySettings(parameters) };
}

/** Tells whether the annotations of a claim ask for something that is neither done nor refused. */
export function hasOpenRequest(claim: PersistentVolumeClaim, volume: PersistentVolume | undefined): boolean {
  const state = requestStateOf(claim);
  if (claim.metadata.deletionTimestamp !== undefined) return false;
  if (claim.metadata.annotations?.[convertToAnnotation] !== undefined) return true;
  // A local volume has nothing to adjust, and the next `up` must know of the failure.
  if (state?.hasStoppedPods === true && volume !== undefined && standbyIdOf(volume) === undefined) return false;
  if (state !== undefined) return state.phase !== "refused" || state.wish !== wishOf(claim);
  const parameters = volume === undefined ? {} : standbyParametersOf(volume);
  return !isDeepStrictEqual(adjustedParameters(parameters, claim), parameters);
}

/** The names of the nodes that may lead, or run the controllers. */
export function decidingNodes({ nodes }: Pick<StandbyHost, "nodes">): readonly string[] {
  const deciding = nodes.list().filter((node) => {
    const { role, replica = "none" } = nodes.formation().nodes.get(node.id) ?? {};
    return role === "master" || replica !== "none";
  });
  return deciding.map(({ name }) => name);
}

/** Throws while a member does not know these parameters. */
export function requireVersion(
  { nodes }: Pick<StandbyHost, "nodes">,
  parameters: Readonly<Record<string, string>>,
): void {
  const isElastic = "adjustable" in parameters || parameters["copies"] === "auto";
  if (isElastic && !clusterAllows(nodes, "elasticVolumes"))
    refuse("the cluster's upgrade is not finished: see revoada status");
}

/** Rejects while a deciding node knows no standby volumes, or a member does not know these parameters. */
export async function requireSupport(
  host: Pick<StandbyHost, "nodes">,
  peers: Pick<Peers, "reports">,
  id: string,
  parameters: Readonly<Record<string, string>> = {},
): Promise<void> {
  requireVersion(host, parameters);
  for (const [node, report] of await peers.reports(decidingNodes(host), { id, sizeBytes: 0 }))
    if (report === unsupported) refuse(`node ${node}: ${report.refusal}`);
}
