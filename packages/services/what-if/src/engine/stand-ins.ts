import type { ObjectChange, ResourceRef } from "@revoada/fabric";
import { admitFacePod, changedRef } from "@revoada/workload/controller";
import { type ControllerDryRun, withCountedPods } from "@revoada/workload/internal";
import {
  admissionGate,
  faceOfPod,
  hasAdmissionGate,
  type ObjectLister,
  uuidOf,
} from "@revoada/workload/internal/controller";
import {
  controllerOf,
  isPodFinished,
  refOf,
  refText,
  timestamp,
  type VolumeAttachment,
  withCondition,
} from "@revoada/workload/internal/objects";
import { objectOf, pendingPod, type Pod } from "@revoada/workload/objects";
import type { Admission } from "./admission.ts";
import type { PlacedPod } from "./baseline.ts";
import { idsOf, programOf } from "./program.ts";
import { startObstacle } from "./start-obstacles.ts";
import type { World } from "./world.ts";

function isAttacher({ spec }: Pod): boolean {
  return spec.containers.some(({ name, image }) => `${name} ${image}`.includes("csi-attacher"));
}

/** Acts for those whom the controllers wait for, and who cannot run on a copy: agents, CSI attachers and outside controllers. They decide nothing. */
export class StandIns {
  /** Why admission has refused a face's pod, by the id of its program. */
  readonly refusals: Map<string, string> = new Map();
  readonly #world: World;
  readonly #controllers: ControllerDryRun;
  readonly #admission: Admission;
  /** The pods and attachments that may need something done, by `refText`. */
  readonly #open = new Map<string, ResourceRef>();
  readonly #deleted: PlacedPod[] = [];
  /** The namespaces in which a pod has ended. */
  readonly #freed = new Set<string | undefined>();
  readonly #list: ObjectLister = (kind, group, namespace) =>
    Array.from(this.#world.index.ofKind(kind, group, namespace), ({ object }) => object);

  constructor(world: World, controllers: ControllerDryRun, admission: Admission) {
    this.#world = world;
    this.#controllers = controllers;
    this.#admission = admission;
    for (const { ref, object } of world.index.ofKind("Pod"))
      if (object.metadata.deletionTimestamp !== undefined) this.#open.set(refText(ref), ref);
  }

  observe(change: ObjectChange): void {
    const ref = changedRef(change);
    if (ref.kind === "Pod" || ref.kind === "VolumeAttachment") this.#open.set(refText(ref), ref);
    if (ref.kind !== "Pod") return;
    if (change.type === "delete" || isPodFinished(objectOf<Pod>(change.object))) this.#freed.add(ref.namespace);
    if (change.type !== "delete") return;
    const uid = (change.previous?.value as Partial<Pod> | undefined)?.metadata?.uid;
    const placed = this.#world.baseline.pods.get(uid ?? "");
    if (placed?.program.hasOutsideController === true) this.#deleted.push(placed);
  }

  async act(): Promise<void> {
    this.#recountQuotas();
    for (const placed of this.#deleted.splice(0)) this.#recreate(placed);
    const started = this.#world.startedMs.size;
    for (const [key, ref] of this.#open) {
      const object = this.#world.index.usable(ref);
      const isDone =
        object === undefined ||
        (ref.kind === "Pod" ? await this.#tend(object as Pod) : this.#attach(object as VolumeAttachment));
      if (isDone) this.#open.delete(key);
    }
    // A start may write nothing, and yet be what another pod waits for.
    if (this.#world.startedMs.size > started) await this.act();
  }

  #recountQuotas(): void {
    for (const namespace of this.#freed)
      for (const quota of withCountedPods(this.#list)("ResourceQuota", undefined, namespace))
        this.#world.objects.put(quota);
    this.#freed.clear();
  }

  /** False if the pod has to wait. */
  async #tend(pod: Pod): Promise<boolean> {
    const world = this.#world;
    const { uid = "", deletionTimestamp } = pod.metadata;
    if (hasAdmissionGate(pod)) return this.#ungate(pod);
    if (!world.isAlive(pod.spec.nodeName)) return true;
    if (deletionTimestamp !== undefined) this.#stop(pod);
    else if (!world.baseline.pods.has(uid) && !world.startedMs.has(uid) && !isPodFinished(pod)) {
      const obstacle = startObstacle(world, this.#controllers.view, pod);
      if (obstacle?.reason === "image") this.#reportFailedPull(pod);
      if (obstacle !== undefined) return false;
      this.#start(pod);
    }
    return true;
  }

  #start(pod: Pod): void {
    const { objects, clock, startedMs } = this.#world;
    startedMs.set(pod.metadata.uid ?? "", clock.monotonicMs());
    // A ReplicaSet waits for no pod, and these writes would be a third of all work.
    if (controllerOf(pod)?.kind === "ReplicaSet") return;
    const conditions = withCondition(
      pod.status?.conditions,
      { type: "Ready", status: "True" },
      timestamp(clock.wallMs()),
    );
    objects.put({ ...pod, status: { ...pod.status, phase: "Running", conditions } } as Pod);
  }

  /** The controllers then look for a node that has the image. */
  #reportFailedPull(pod: Pod): void {
    if (pod.status?.containerStatuses !== undefined) return;
    const waiting = { state: { waiting: { reason: "ErrImagePull" } }, ready: false, restartCount: 0, imageID: "" };
    const containerStatuses = pod.spec.containers.map(({ name, image = "" }) => ({ ...waiting, name, image }));
    this.#world.objects.put({ ...pod, status: { ...pod.status, containerStatuses } } as Pod);
  }

  #stop(pod: Pod): void {
    const { objects } = this.#world;
    const { metadata, status } = pod;
    this.#controllers.releaseClaim(metadata.uid ?? "");
    if (!metadata.finalizers?.length) objects.delete(pod);
    else if (metadata.deletionGracePeriodSeconds !== 0)
      objects.put({
        ...pod,
        metadata: { ...metadata, deletionGracePeriodSeconds: 0 },
        status: { ...status, phase: "Failed" },
      } as Pod);
  }

  async #ungate(pod: Pod): Promise<boolean> {
    const schedulingGates = (pod.spec.schedulingGates ?? []).filter(({ name }) => name !== admissionGate);
    const object: Pod = { ...pod, spec: { ...pod.spec, schedulingGates } };
    const steps = [{ operation: "CREATE", subresource: "" }] as const;
    const outcome = await this.#admission.review({ account: `${faceOfPod(pod)}-controller`, steps, object });
    const { id } = programOf(pod, this.#world.index);
    if ("refusal" in outcome) {
      this.refusals.set(id, outcome.refusal);
      return false;
    }
    this.refusals.delete(id);
    this.#world.objects.put(object);
    return true;
  }

  /** Makes the same pod again, as the manager of systemd units and most operators do. */
  #recreate(placed: PlacedPod): void {
    const { pod, program } = placed;
    const { index, objects, context, unknowns } = this.#world;
    const { nodeName: _, ...spec } = pod.spec;
    const identity = { uid: uuidOf(context.random.bytes(16)), creationTimestamp: timestamp(context.clock.wallMs()) };
    const verdict = admitFacePod(pendingPod({ ...pod, metadata: { ...pod.metadata, ...identity }, spec }), this.#list);
    if (program.face !== "systemd")
      unknowns.doubt(`whether the controller of ${program.subject} makes the same pod again`, idsOf(placed));
    if ("refusal" in verdict) this.refusals.set(program.id, verdict.refusal);
    else if (index.get(refOf(pod)) === undefined) objects.put(verdict.pod);
  }

  /** False while an attacher is down. */
  #attach(attachment: VolumeAttachment): boolean {
    const { objects, unknowns } = this.#world;
    const isDeleted = attachment.metadata.deletionTimestamp !== undefined;
    if (!isDeleted && attachment.status?.attached === true) return true;
    if (!this.#areAttachersUp()) return false;
    unknowns.assume(`whether the driver ${attachment.spec.attacher} and its storage move a volume, and how fast`);
    if (isDeleted) objects.delete(attachment);
    else objects.put({ ...attachment, status: { attached: true } } as VolumeAttachment);
    return true;
  }

  /** Nothing says which driver an attacher's pod serves, so all must run. */
  #areAttachersUp(): boolean {
    const world = this.#world;
    const serving = Array.from(world.index.ofKind<Pod>("Pod"), ({ object }) => object).filter(
      (pod) => isAttacher(pod) && world.isServing(pod),
    );
    const running = new Set(serving.map((pod) => programOf(pod, world.index).id));
    return world.baseline.pods.values().every(({ pod, program }) => !isAttacher(pod) || running.has(program.id));
  }
}
