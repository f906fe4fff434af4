/** Among machines of several architectures, the scheduler has a node pull a pod's images before it binds the pod, and with it the pod's new volumes. */
import { nodeOfClaim } from "../../contract/local-volume.ts";
import { imageWaitReason, isForeign } from "../../contract/image-requests.ts";
import { isPodActive } from "../../helpers/pods.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { containerNodes, nameKey, podsByClaim } from "../engine/lookups.ts";
import type { ObjectIndex } from "../engine/object-index.ts";
import { claimRefsOf } from "../engine/pod-claims.ts";
import { architectureOf } from "./availability.ts";
import { answerTo, architectureRefusal, foreignImage, platformChecks } from "./platforms.ts";

export interface ImageWait {
  readonly reason: typeof imageWaitReason | "ErrImagePull";
  readonly message: string;
}

function claimsOf(index: ObjectIndex, pod: Pod): readonly PersistentVolumeClaim[] {
  return claimRefsOf(pod).flatMap((ref) => index.usable<PersistentVolumeClaim>(ref) ?? []);
}

/** The claims whose place the pod's node will decide. */
function newClaimsOf(index: ObjectIndex, pod: Pod): readonly PersistentVolumeClaim[] {
  return claimsOf(index, pod).filter((claim) => !claim.spec?.volumeName && nodeOfClaim(claim) === undefined);
}

/** The other pods that will have to follow this one, because they share a new volume with it. */
export function followersOf(index: ObjectIndex, pod: Pod): readonly Pod[] {
  return newClaimsOf(index, pod)
    .filter(({ spec }) => spec?.accessModes?.includes("ReadWriteMany") !== true)
    .flatMap(({ metadata }) => index.find(podsByClaim, nameKey(metadata.namespace, metadata.name)))
    .map(({ object }) => object)
    .filter((other) => other.metadata.uid !== pod.metadata.uid && isPodActive(other));
}

/** What the architectures of a mixed cluster mean for the placement of one pod. */
export class PlatformFit {
  readonly #index: ObjectIndex;
  readonly #pod: Pod;
  readonly #followers: readonly Pod[];
  /** The architectures of the nodes that have refused the pod. A restricted worker's word counts only for itself. */
  readonly #doubtful: ReadonlySet<string | undefined>;

  constructor({ index, members }: ClusterView, pod: Pod) {
    this.#index = index;
    this.#pod = pod;
    this.#followers = followersOf(index, pod);
    const refusing = index
      .find(containerNodes)
      .map(({ object }) => object)
      .filter((node) => members.get(node.metadata.name)?.record?.limitedTo === undefined)
      .filter((node) => [pod, ...this.#followers].some((one) => foreignImage(one, node, index) !== undefined));
    this.#doubtful = new Set(refusing.map(architectureOf));
  }

  /** Nodes like one that has refused are tried last. They may still have an emulator. */
  cost(node: Node): number {
    return Number(this.#doubtful.has(architectureOf(node)));
  }

  /** The scheduler's filters look only at the pod's own images. */
  refusals(node: Node): readonly string[] | undefined {
    const image = this.#followers.map((other) => foreignImage(other, node, this.#index)).find(Boolean);
    return image === undefined ? undefined : [`${architectureRefusal(image)}, which shares the volume`];
  }

  /** Undefined if the pod may be bound to the node now. */
  waitOn(node: Node): ImageWait | undefined {
    const index = this.#index;
    const { name } = node.metadata;
    // A local volume leaves no choice.
    if (claimsOf(index, this.#pod).some((claim) => nodeOfClaim(claim) === name)) return undefined;
    const open = [this.#pod, ...this.#followers]
      .flatMap((pod) => platformChecks(pod, node, index))
      // A refusal that the filters have passed over is left from a former request.
      .find((check) => answerTo(node, check) === undefined || isForeign(answerTo(node, check)));
    if (open !== undefined) return { reason: imageWaitReason, message: `node ${name} pulls image "${open.image}"` };
    // A pod without a new volume can still be moved, should the image turn out not to fit.
    if (newClaimsOf(index, this.#pod).length === 0) return undefined;
    for (const check of platformChecks(this.#pod, node, index)) {
      const answer = answerTo(node, check);
      if (answer?.state === "failed") return { reason: "ErrImagePull", message: `${answer.message} (on node ${name})` };
    }
    return undefined;
  }
}
