/** The requests that follow from each `ImageHold`. */
import { type ImageHold, imageHoldKind } from "../../contract/image-hold.ts";
import { type ImageRequest, isRequest } from "../../contract/image-requests.ts";
import { nodesOfStandby } from "../../contract/standby-volume.ts";
import { createdMs } from "../../helpers/objects.ts";
import type { Node } from "../../types/core.ts";
import type { PersistentVolume } from "../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { Plan } from "../controllers/plan.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { hasImage, resultOf } from "./availability.ts";
import type { NodeRequest } from "./update-pulls.ts";

/** Whoever waits for a pull deletes the hold, unless it is killed. A restore can take hours after its pulls. */
const awaitedLifetimeMs = 12 * 3_600_000;
/** Of an image of a history without a claim. */
const maxKeepers = 3;

function holdsIn({ index }: ClusterView): readonly ImageHold[] {
  return Array.from(index.ofKind<ImageHold>(imageHoldKind.kind, imageHoldKind.group), ({ object }) => object).toSorted(
    (one, other) =>
      `${one.metadata.namespace}/${one.metadata.name}` < `${other.metadata.namespace}/${other.metadata.name}` ? -1 : 1,
  );
}

function requestsIn(list: unknown): readonly ImageRequest[] {
  return Array.isArray(list) ? list.filter(isRequest) : [];
}

/** The pulls that restores and rollbacks wait for. Deletes the holds that were left behind. */
export function awaitedRequests(view: ClusterView, nodes: readonly Node[], plan: Plan): readonly NodeRequest[] {
  return holdsIn(view).flatMap((hold) => {
    if (hold.metadata.namespace !== undefined) return [];
    if (plan.hasWaited(createdMs(hold) + awaitedLifetimeMs, awaitedLifetimeMs)) {
      if (!plan.isFull) plan.drop(hold);
      return [];
    }
    return nodes.flatMap((node) =>
      requestsIn(hold.spec?.nodes?.[node.metadata.name]).map((request) => ({ node, request })),
    );
  });
}

/** A node that has answered stays one, or a failure would take its request away and bring it back without end. */
function keepersOf(request: ImageRequest, nodes: readonly Node[]): readonly Node[] {
  return nodes.filter((node) => resultOf(node, request) !== undefined || hasImage(node, request)).slice(0, maxKeepers);
}

/** The images of histories, for the nodes that keep them. A node takes only so many, so the newest of each history come first. */
export function historyRequests(view: ClusterView, nodes: readonly Node[], plan: Plan): readonly NodeRequest[] {
  const { index } = view;
  const ranked = holdsIn(view).flatMap((hold) => {
    const { namespace } = hold.metadata;
    if (namespace === undefined) return [];
    const requests = requestsIn(hold.spec?.images);
    if (hold.spec?.claim === undefined)
      return requests.flatMap((request, rank) => keepersOf(request, nodes).map((node) => ({ node, request, rank })));
    const claimRef = { kind: "PersistentVolumeClaim", namespace, name: hold.spec.claim };
    if (index.get(claimRef) === undefined && !plan.isFull) plan.drop(hold);
    const name = index.usable<PersistentVolumeClaim>(claimRef)?.spec?.volumeName ?? "";
    const volume = index.usable<PersistentVolume>({ kind: "PersistentVolume", name });
    const homes = volume === undefined ? [] : nodesOfStandby(volume);
    return nodes
      .filter(({ metadata }) => homes.includes(metadata.name))
      .flatMap((node) => requests.map((request, rank) => ({ node, request, rank })));
  });
  return ranked.toSorted((one, other) => one.rank - other.rank);
}
