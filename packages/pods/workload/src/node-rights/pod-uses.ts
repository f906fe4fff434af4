import type { CatalogObject, ObjectCatalog, ResourceRef } from "@revoada/fabric";
import { isStaticUid } from "../contract/pod-marks.ts";
import { startDependenciesOf } from "../core/agent/docker-options.ts";
import { excusingRefs } from "../core/agent/excused-dependencies.ts";
import { referencedSources } from "../core/agent/volume-files.ts";
import { claimRefsOf } from "../core/engine/pod-claims.ts";
import { Informer } from "../faces/informer.ts";
import { workerAnnotation } from "../faces/worker.ts";
import { objectOf, refText, refTo } from "../helpers/objects.ts";
import type { TaskContext } from "../helpers/retry.ts";
import type { KubernetesObject } from "../types/meta.ts";
import type { Pod } from "../types/pod.ts";
import { isSecretOfClaim } from "./volume-secrets.ts";

const pods = { group: "", kind: "Pod" };

/** Options of {@link PodUses}. */
export interface PodUsesOptions extends TaskContext {
  readonly objects: Pick<ObjectCatalog, "get" | "list" | "watch">;
}

/**
 * Which Secrets, ConfigMaps, claims, dependencies and owners the pods of a node refer to. From the first question until the signal aborts, it keeps an index of all
 * pods.
 */
export class PodUses {
  readonly #options: PodUsesOptions;
  #index: { readonly informer: Informer; readonly find: (key: string) => readonly CatalogObject[] } | undefined;

  constructor(options: PodUsesOptions) {
    this.#options = options;
  }

  /**
   * True if a pod on the node refers to the object. The index only finds candidates: the stored pod decides. Mirror pods count only with
   * `countsMirrors`, because the node writes them itself.
   */
  async isUsedOn(
    node: string,
    ref: ResourceRef,
    { countsMirrors = false }: { readonly countsMirrors?: boolean } = {},
  ): Promise<boolean> {
    const { objects, signal } = this.#options;
    const key = useKey(node, ref);
    for (const candidate of await this.#find(key, ref.namespace)) {
      const pod = await objects.get(candidate.ref, { signal });
      if (pod !== undefined && (countsMirrors || !isMirrorPod(objectOf(pod))) && keysOf(pod).includes(key)) return true;
    }
    return ref.group === undefined && ref.kind === "Secret" && this.#isSecretOfVolume(node, ref);
  }

  async #isSecretOfVolume(node: string, secret: ResourceRef): Promise<boolean> {
    for (const claim of (await this.podsOn(node)).flatMap(claimRefsOf))
      if ((await isSecretOfClaim(this.#options.objects, secret, claim)) && (await this.isUsedOn(node, claim)))
        return true;
    return false;
  }

  /** The pods that were bound to a node, without mirror pods. */
  async podsOn(node: string): Promise<readonly Pod[]> {
    return (await this.#find(node, undefined)).map((pod) => objectOf<Pod>(pod)).filter((pod) => !isMirrorPod(pod));
  }

  async #find(key: string, namespace: string | undefined): Promise<readonly CatalogObject[]> {
    const { objects, signal } = this.#options;
    if (this.#index === undefined) {
      const informer = new Informer(this.#options, [pods], keysOf);
      this.#index = { informer, find: informer.groupBy(keysOf) };
    }
    const selector = namespace === undefined ? pods : { ...pods, namespace };
    const { changedRevision } = await objects.list(selector, { limit: 1, count: false, signal });
    await this.#index.informer.synced(changedRevision);
    return this.#index.find(key);
  }
}

/** True for the copy of a static pod, which its node has written. */
export function isMirrorPod({ metadata }: KubernetesObject): boolean {
  return isStaticUid(String(metadata.uid));
}

function useKey(node: string, ref: ResourceRef): string {
  return JSON.stringify([node, refText(ref)]);
}

/** The pod's node, and a key for each object that it uses there. */
function keysOf(object: CatalogObject): readonly string[] {
  try {
    const pod = objectOf<Pod>(object);
    const { nodeName } = pod.spec;
    if (nodeName === undefined) return [];
    const { namespace, annotations = {}, ownerReferences = [] } = pod.metadata;
    const { secrets, configMaps } = referencedSources(pod);
    const named = (kind: string) => (name: string) => refTo({ apiVersion: "v1", kind }, name, namespace);
    // The worker of a face may need the object that its pod was made from.
    const owners = annotations[workerAnnotation] === undefined ? [] : ownerReferences;
    const { dependencies } = startDependenciesOf(pod);
    const jobs = dependencies.filter(({ condition }) => condition === "completed");
    const refs = [
      ...[...secrets].map(named("Secret")),
      ...[...configMaps].map(named("ConfigMap")),
      ...(pod.spec.volumes ?? []).flatMap(({ csi }) => csi?.nodePublishSecretRef?.name ?? []).map(named("Secret")),
      ...claimRefsOf(pod),
      ...jobs.map(({ name }) => refTo({ apiVersion: "batch/v1", kind: "Job" }, name, namespace)),
      ...dependencies.flatMap((dependency) => excusingRefs(pod, dependency) ?? []),
      ...owners.flatMap((owner) => [refTo(owner, owner.name, namespace), refTo(owner, owner.name, undefined)]),
    ];
    return [nodeName, ...refs.map((ref) => useKey(nodeName, ref))];
  } catch {
    // A malformed pod grants nothing.
    return [];
  }
}
