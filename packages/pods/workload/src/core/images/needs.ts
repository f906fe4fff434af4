/** Which nodes must have which images before a restore or a rollback stops anything. */
import { isAtRest } from "../../contract/endings.ts";
import { imageContainers } from "../../contract/image-pins.ts";
import { fitsInNode, type ImageRequest, takesImageRequests } from "../../contract/image-requests.ts";
import { workerAnnotation } from "../../contract/pod-marks.ts";
import { podTemplateOf } from "../../contract/restored-images.ts";
import { controllerOf } from "../../helpers/objects.ts";
import { hasLabels } from "../../helpers/selectors.ts";
import type { Deployment, StatefulSet } from "../../types/apps.ts";
import type { Job } from "../../types/batch.ts";
import type { Node } from "../../types/core.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod, PodSpec } from "../../types/pod.ts";
import { isJobFinished } from "../controllers/job/job.ts";
import { claimName } from "../controllers/stateful-set/retention.ts";
import { hasImage } from "./availability.ts";
import { toleratesTaints } from "./spare-nodes.ts";
import { isOf, type WorkloadImages } from "./workload-images.ts";

/** The images of one pod, which one node must have. */
export interface ImageNeed {
  /** Such as `Deployment shop/web`. */
  readonly program: string;
  readonly requests: readonly ImageRequest[];
  /** Any of these will do, the best first. */
  readonly nodes: readonly Node[];
  /** True if the program has credentials that are not in its pod, so that a denied pull proves nothing. */
  readonly mayHaveLogin: boolean;
}

/** Where the pods will run. */
export interface Surroundings {
  /** The Nodes that are alive. */
  readonly nodes: readonly Node[];
  /** The node that has the data of a claim after the restore, if only one can. */
  nodeOfClaim(namespace: string, claim: string): string | undefined;
}

/** While nodes fail to pull, further ones are asked, up to this many. */
const maxAsked = 3;

function startsPods(workload: KubernetesObject): boolean {
  const { spec } = workload as { readonly spec?: { readonly suspend?: boolean; readonly replicas?: number } };
  if (workload.kind === "Deployment") return !isAtRest(workload as Deployment);
  if (workload.kind === "Job" && isJobFinished(workload as Job)) return false;
  return spec?.suspend !== true && spec?.replicas !== 0 && workload.metadata.deletionTimestamp === undefined;
}

/** One entry for the pods that are alike. Those of a StatefulSet each have their claims. */
function podsOf(workload: KubernetesObject, { volumes = [] }: PodSpec): readonly { name?: string; claims: string[] }[] {
  const claims = volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
  if (workload.kind !== "StatefulSet") return [{ claims }];
  const { replicas = 1, ordinals, volumeClaimTemplates = [] } = (workload as StatefulSet).spec;
  // Each node is asked once, so further pods would add nothing but time.
  return Array.from({ length: Math.min(replicas, 1000) }, (_, at) => {
    const name = `${workload.metadata.name}-${(ordinals?.start ?? 0) + at}`;
    return { name, claims: [...claims, ...volumeClaimTemplates.map(({ metadata }) => claimName(metadata.name, name))] };
  });
}

function requestsOf(images: WorkloadImages, spec: PodSpec, podName: string | undefined): readonly ImageRequest[] {
  const { namespace, secrets, pins } = images;
  return images.containers.map(({ name, image, digest: common }) => {
    const own = pins.find((pin) => podName && pin.pod === podName && pin.container === name && pin.image === image);
    const digest = own?.digest ?? common;
    const policy = imageContainers(spec).find((one) => one.name === name)?.imagePullPolicy;
    return {
      namespace,
      image,
      ...(digest !== undefined && { digest }),
      ...((policy === "Never" || (policy === "Always" && digest === undefined)) && { pullPolicy: policy }),
      ...(secrets.length > 0 && { secrets }),
    };
  });
}

/** True if the node lists the images, so that their pod needs no registry there. */
function hasAll(node: Node, requests: readonly ImageRequest[]): boolean {
  return requests.every((request) => request.pullPolicy !== "Always" && hasImage(node, request));
}

/** What the workloads among `objects` need to start. Those that are stopped or finished need nothing, and neither do those that fit no node. */
export function imageNeeds(
  objects: readonly KubernetesObject[],
  all: readonly WorkloadImages[],
  surroundings: Surroundings,
): readonly ImageNeed[] {
  const byName = Map.groupBy(all, ({ name }) => name);
  return objects.flatMap((workload) => {
    const images = byName.get(workload.metadata.name)?.find((one) => isOf(one, workload));
    const spec = workload.kind === "Pod" ? (workload as Pod).spec : podTemplateOf(workload)?.spec;
    if (images === undefined || spec === undefined || !startsPods(workload)) return [];
    const program = `${images.kind} ${images.namespace}/${images.name}`;
    const mayHaveLogin = workload.metadata.annotations?.[workerAnnotation] !== undefined;
    const pod: Pod = { apiVersion: "v1", kind: "Pod", metadata: workload.metadata, spec };
    // Faces and operators place their pods anew.
    const fixed = workload.kind === "Pod" && (mayHaveLogin || controllerOf(workload)) ? undefined : spec.nodeName;
    const open = surroundings.nodes.filter(
      (node) => hasLabels(node.metadata.labels, spec.nodeSelector ?? {}) && toleratesTaints(pod, node),
    );
    return podsOf(workload, spec).flatMap(({ name, claims }) => {
      const requests = requestsOf(images, spec, name).filter(fitsInNode);
      const home = claims.map((claim) => surroundings.nodeOfClaim(images.namespace, claim)).find(Boolean) ?? fixed;
      const nodes = (
        home ? surroundings.nodes.filter(({ metadata }) => metadata.name === home) : open.filter(takesImageRequests)
      ).toSorted((one, other) => Number(hasAll(other, requests)) - Number(hasAll(one, requests)));
      const choices =
        workload.kind === "DaemonSet" && !spec.affinity?.nodeAffinity
          ? nodes.map((node) => [node])
          : [nodes.slice(0, maxAsked)];
      return choices.flatMap((some) => (some.length === 0 ? [] : { program, requests, nodes: some, mayHaveLogin }));
    });
  });
}

/** An image with the beginning of its digest, for people. */
export function describeImage({ image, digest }: Pick<ImageRequest, "image" | "digest">): string {
  const name = image.replace(/@.*/, "");
  return digest === undefined ? image : `${name} (${/sha\d+:.{12}/.exec(digest)?.[0] ?? digest})`;
}

/** Warns of a node that takes no requests for images, as one without a container runtime. */
export function noPullWarning({ program }: ImageNeed, node: Node): string {
  return `node ${node.metadata.name} pulls no images for ${program} in advance; check that it runs containers`;
}

/** For a dry run: a line for each image that would have to be pulled first. It goes by the Nodes alone, which list their 50 largest images. */
export function describePulls(needs: readonly ImageNeed[]): readonly string[] {
  const lines = needs.flatMap((need) => {
    const [node] = need.nodes;
    if (node === undefined) return [];
    if (!takesImageRequests(node)) return noPullWarning(need, node);
    return need.requests
      .filter((request) => !hasAll(node, [request]))
      .map(
        (request) =>
          `node ${node.metadata.name} must first get the image ${describeImage(request)} for ${need.program}`,
      );
  });
  return [...new Set(lines)];
}
