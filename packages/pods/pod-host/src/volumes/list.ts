import { NodeRestrictedError } from "@revoada/fabric/internal";
import { ignore, parseQuantity } from "@revoada/utils";
import { usableObject } from "@revoada/workload/internal/controller";
import {
  isPodFinished,
  nodeOfVolume,
  pathOfVolume,
  type PersistentVolume,
  type PersistentVolumeClaim,
  standbyIdOf,
  type VolumeHold,
  volumeHoldKind,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { inspectNode } from "./answers.ts";
import { liveNode } from "./calls.ts";
import { allStored, claimsOf, eachStored, homeOf, volumeNameOf } from "./claims.ts";
import { claimText, isTrusted, type VolumeNode } from "./context.ts";
import type { VolumeLine } from "./reports.ts";
import { standbyKey } from "./standby-access.ts";

const measureMs = 3_000;

function stateOf(
  context: VolumeNode,
  claim: PersistentVolumeClaim,
  volume: PersistentVolume | undefined,
): VolumeLine["state"] {
  const node = homeOf(claim, volume);
  if (claim.metadata.deletionTimestamp !== undefined) return "deleting";
  if (node === undefined || liveNode(context, node) !== undefined) return volume === undefined ? "pending" : "bound";
  return context.nodes.list().some(({ name }) => name === node) ? "node down" : "node gone";
}

/** All claims, without the sizes of local volumes. Only the nodes of standby volumes are asked. */
export async function storedLines(context: VolumeNode): Promise<readonly VolumeLine[]> {
  const volumes = new Map<string, PersistentVolume>();
  for await (const stored of eachStored(context, { group: "", kind: "PersistentVolume" }))
    volumes.set(stored.ref.name, usableObject(stored));
  const holds = new Map<string, VolumeHold>();
  for await (const stored of eachStored(context, volumeHoldKind))
    if (stored.lease !== undefined) holds.set(claimText({ namespace: "", ...stored.ref }), usableObject(stored));
  const users = new Map<string, Set<string>>();
  for await (const stored of eachStored(context, { group: "", kind: "Pod" })) {
    const pod = usableObject<Pod>(stored);
    for (const key of isPodFinished(pod) ? [] : claimsOf(pod).map(claimText))
      users.getOrInsert(key, new Set()).add(pod.metadata.name);
  }
  const claims = await allStored(context, { group: "", kind: "PersistentVolumeClaim" });
  const lines = claims.map(async (stored): Promise<VolumeLine> => {
    const claim = usableObject<PersistentVolumeClaim>(stored);
    const { namespace = "default", name } = stored.ref;
    const key = claimText({ namespace, name });
    const named = volumes.get(volumeNameOf(claim));
    const volume = named?.spec?.claimRef?.uid === claim.metadata.uid ? named : undefined;
    const standbyId = volume && standbyIdOf(volume);
    return {
      namespace,
      name,
      volume: volume?.metadata.name,
      kind: (["local", "hostPath", "nfs", "csi"] as const).find((kind) => volume?.spec?.[kind] !== undefined),
      node: homeOf(claim, volume),
      path: volume && pathOfVolume(volume),
      capacityBytes: parseQuantity((volume?.spec?.capacity ?? claim.spec?.resources?.requests)?.["storage"]),
      users: [...(users.get(key) ?? [])].toSorted(),
      state: holds.has(key) ? "held" : stateOf(context, claim, volume),
      reason: holds.get(key)?.spec?.reason,
      ...(standbyId !== undefined && { kind: "standby", ...(await context.service(standbyKey)?.describe(standbyId)) }),
    };
  });
  return Promise.all(lines);
}

/** All claims, by namespace and name. Asks the nodes of local volumes for their sizes. */
export async function listVolumes(
  context: VolumeNode,
  signal: AbortSignal = context.signal,
): Promise<readonly VolumeLine[]> {
  if (!isTrusted(context, context.node.id)) throw new NodeRestrictedError("list volumes");
  const byNode = Map.groupBy(await storedLines(context), ({ node, path }) => (path === undefined ? undefined : node));
  const measured = [...byNode].map(async ([node, lines]) => {
    if (node === undefined) return lines;
    const paths = lines.map(({ path = "" }) => path);
    // A node that is down tells no sizes.
    const found = await inspectNode(context, node, { paths, withinMs: measureMs, signal }).catch(
      ignore("the sizes are shown as unknown"),
    );
    return lines.map((line, index): VolumeLine => {
      const size = found?.sizes[index];
      if (size === "missing" && line.state === "bound") return { ...line, state: size };
      return typeof size === "number" ? { ...line, usedBytes: size } : line;
    });
  });
  return (await Promise.all(measured)).flat().toSorted((one, other) => (claimText(one) < claimText(other) ? -1 : 1));
}

/** The claims that have their data on this node. Every node may read volumes, unlike claims. */
export async function ownClaims(context: VolumeNode): Promise<readonly string[]> {
  const claims: string[] = [];
  for await (const stored of eachStored(context, { group: "", kind: "PersistentVolume" })) {
    const volume = usableObject<PersistentVolume>(stored);
    const { namespace = "default", name = "" } = volume.spec?.claimRef ?? {};
    if (
      volume.status?.phase === "Bound" &&
      pathOfVolume(volume) !== undefined &&
      nodeOfVolume(volume) === context.node.name
    )
      claims.push(claimText({ namespace, name }));
  }
  return claims.toSorted();
}
