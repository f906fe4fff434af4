/** What is checked before a move changes anything. */
import { readObject, whyNotOn } from "@revoada/workload/internal/agent";
import { usableObject } from "@revoada/workload/internal/controller";
import {
  controllerOf,
  type Node,
  nodeOfClaim,
  pathOfVolume,
  type PodTemplateSpec,
  refText,
  refTo,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { inspectNode } from "./answers.ts";
import { allStored, claimsOf, eachStored, readClaim, usersOf, volumeNameOf } from "./claims.ts";
import { type ClaimName, claimText, type VolumeNode } from "./context.ts";
import { VolumeError } from "./errors.ts";
import { sizeCheck } from "./fetch.ts";

const measureMs = 60_000;

export interface PlannedCopy {
  readonly claim: ClaimName;
  readonly volume: string;
  readonly source: string;
  readonly path: string;
  /** 0 if it could not be measured. */
  readonly bytes: number;
}

function refuse(message: string): never {
  throw new VolumeError("VOLUME_REFUSED", message);
}

/** Where a claim's data is, or why it has none to move. */
async function locate(context: VolumeNode, name: ClaimName): Promise<PlannedCopy | string> {
  const { claim, volume } = await readClaim(context, name);
  const source = nodeOfClaim(claim.object);
  const path = volume && pathOfVolume(volume.object);
  if (volume !== undefined && path === undefined) return "has no local volume: its data follows its pods";
  if (controllerOf(claim.object)?.kind === "Pod") return "is ephemeral, and ends with its pod";
  if (claim.object.metadata.deletionTimestamp !== undefined) refuse(`claim ${claimText(name)} is being deleted`);
  if (source === undefined || path === undefined) return "has no data yet: it gets a volume where its first pod starts";
  return { claim: name, volume: volumeNameOf(claim.object), source, path, bytes: 0 };
}

/** A pod needs all its local volumes on one node, so they move together. */
async function withCompanions(
  context: VolumeNode,
  first: PlannedCopy,
  target: string,
): Promise<readonly PlannedCopy[]> {
  const copies = [first];
  const seen = new Set([claimText(first.claim)]);
  for (const { claim } of copies) {
    for (const other of (await usersOf(context, [claim])).flatMap(({ object }) => claimsOf(object))) {
      if (seen.has(claimText(other))) continue;
      seen.add(claimText(other));
      const found = await locate(context, other);
      if (typeof found !== "string" && found.source !== target) copies.push(found);
    }
  }
  return copies;
}

/** Rejects with `VOLUME_REFUSED` if the pods of these claims could not run on `target`. */
export async function checkPods(context: VolumeNode, claims: readonly ClaimName[], target: string): Promise<void> {
  const users = (await usersOf(context, claims)).map(({ object }) => object);
  const pods = users.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  for (const pod of pods) {
    const owner = controllerOf(pod);
    const stored = owner && (await context.objects.get(refTo(owner, owner.name, pod.metadata.namespace)));
    const named = (stored?.value["spec"] as { template?: Partial<PodTemplateSpec> } | undefined)?.template?.spec
      ?.nodeName;
    if (named && named !== target)
      refuse(`the template of pod ${pod.metadata.name} has the nodeName ${named}: remove that first`);
  }
  const all = (kind: string, group = "") => allStored(context, { group, kind });
  const related = [...(await all("Namespace")), ...(await all("RuntimeClass", "node.k8s.io"))];
  const indexed = new Map(related.map((one) => [refText(one.ref), readObject(one).item]));
  const moving = new Set(users.map(({ metadata }) => metadata.uid));
  const others: Pod[] = [];
  for await (const stored of eachStored(context, { group: "", kind: "Pod" })) others.push(usableObject(stored));
  const problem = whyNotOn(target, pods, {
    nodes: (await all("Node")).map((one) => usableObject<Node>(one)),
    others: others.filter(({ metadata }) => !moving.has(metadata.uid)),
    index: { get: (ref) => indexed.get(refText(ref)) },
  });
  if (problem !== undefined) refuse(problem);
}

/** The copies that bring a claim to `target`; none if it is there. */
export async function planMove(
  context: VolumeNode,
  claim: ClaimName,
  target: string,
  signal: AbortSignal,
): Promise<readonly PlannedCopy[]> {
  const inspect = async (node: string, ...paths: readonly string[]): ReturnType<typeof inspectNode> => {
    const found = await inspectNode(context, node, { paths, withinMs: measureMs, signal });
    return found.hasTar ? found : refuse(`node ${node} needs GNU tar 1.28 or later as tar`);
  };
  const first = await locate(context, claim);
  if (typeof first === "string") refuse(`claim ${claimText(claim)} ${first}`);
  if (first.source === target) return [];
  const { spareBytes } = await inspect(target);
  const copies: PlannedCopy[] = [];
  for (const copy of await withCompanions(context, first, target)) {
    const [size] = (await inspect(copy.source, copy.path)).sizes;
    if (size === "missing")
      refuse(`node ${copy.source} lacks ${copy.path}, the data of claim ${claimText(copy.claim)}`);
    const bytes = typeof size === "number" ? size : 0;
    const checkSize = await sizeCheck(context, copy.volume, copy.source);
    checkSize(bytes);
    copies.push({ ...copy, bytes });
  }
  const needed = copies.reduce((sum, { bytes }) => sum + bytes, 0) / 2 ** 20;
  const spare = Math.max(0, spareBytes) / 2 ** 20;
  if (needed > spare)
    refuse(`the move needs ${Math.ceil(needed)} MiB, and node ${target} has ${Math.floor(spare)} MiB to spare`);
  await checkPods(
    context,
    copies.map((copy) => copy.claim),
    target,
  );
  return copies;
}
