import type { Revision } from "@revoada/fabric";
import { faceMarksOf, refusalAnnotation } from "@revoada/workload/internal/controller";
import { processAnnotation } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { Admission } from "../admission/admission.ts";
import { copy, type KubeObject, typed } from "../api/object.ts";
import type { Found, Store } from "../store/store.ts";
import type { WriteTarget } from "../write/target.ts";

/** A face runs its own definition of a program, whatever the pod's spec says. So mutations may only add labels and annotations of their own. */
function withAddedMetadata(pod: KubeObject, { metadata: mutated }: KubeObject): KubeObject {
  const merged = (field: "labels" | "annotations"): Record<string, string> => {
    const added = Object.entries(mutated[field] ?? {}).filter(
      ([key, value]) => key !== processAnnotation && faceMarksOf({ [field]: { [key]: value } }).size === 0,
    );
    return { ...Object.fromEntries(added), ...pod.metadata[field] };
  };
  return { ...pod, metadata: { ...pod.metadata, labels: merged("labels"), annotations: merged("annotations") } };
}

/** Runs policies and webhooks on the gated pods of other faces. Their controllers have applied the built-in admission. */
export class FacePodAdmission {
  readonly #admission: Admission;
  readonly #store: Store;

  constructor(dynamicAdmission: Admission, store: Store) {
    this.#admission = dynamicAdmission;
    this.#store = store;
  }

  /** Stores `ungated` in place of `found`, or rejects with the denial. Resolves with false if `found` is outdated. */
  async admit(target: WriteTarget, ungated: KubeObject, found: Found): Promise<boolean> {
    delete ungated.metadata.annotations?.[refusalAnnotation];
    const options = { isDryRun: false };
    const pod = withAddedMetadata(ungated, await this.#admission.mutate(target, copy(ungated), undefined, options));
    await this.#admission.validate(target, pod, undefined, options);
    return (await this.#replace(target, pod, found)) !== undefined;
  }

  /** Leaves the reason on the pod, where its face finds it for its own clients. */
  async recordRefusal(target: WriteTarget, reason: string, found: Found): Promise<void> {
    const { metadata }: Pod = typed(found.object);
    if (metadata.annotations?.[refusalAnnotation] === reason) return;
    const pod = copy(found.object);
    pod.metadata.annotations = { ...metadata.annotations, [refusalAnnotation]: reason };
    await this.#replace(target, pod, found);
  }

  #replace({ signal }: WriteTarget, object: KubeObject, { ref, revision }: Found): Promise<Revision | undefined> {
    return this.#store.write([{ ref, expect: revision, object }], signal);
  }
}
