import { attachedVolumeAnnotation, grantedAnnotation } from "../../contract/external-volume.ts";
import { isViewer } from "../../contract/history-viewer.ts";
import { asSingleton, isSingletonPod } from "../../contract/pod-marks.ts";
import { machineIdsOf } from "../../contract/registered-node.ts";
import { standbyProvisioner } from "../../contract/standby-volume.ts";
import { isSame } from "../../helpers/canonical.ts";
import { refOf } from "../../helpers/objects.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import type { Node } from "../../types/core.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import type { VolumeAttachment } from "../../types/storage.ts";
import { newIdentity, Plan } from "../controllers/plan.ts";
import { type ClusterView, hasSessionEnded, standingOf } from "../engine/cluster-view.ts";
import { attachmentsByNode, podsWithClaimsByNode } from "../engine/lookups.ts";
import type { Controller } from "../engine/tasks.ts";
import { type ExternalUse, externalUsesOf, isSingletonByVolume, isSingleWriter, needsAttach } from "./external-uses.ts";
import {
  attachmentOn,
  describeHold,
  hasStaleMount,
  holdersOf,
  isInherited,
  mayBeMounted,
  whyUnfenced,
} from "./fencing.ts";

const component = "attachdetach-controller";
/** No sidecar acts on attachments with this attacher. They only record which node holds a single-writer volume that needs no attach. */
const holdAttacher = "hold.revoada.dev";

function annotated(attachment: VolumeAttachment, key: string, value: string): VolumeAttachment {
  const { metadata } = attachment;
  return { ...attachment, metadata: { ...metadata, annotations: { ...metadata.annotations, [key]: value } } };
}

/** Decides on the external volumes of one node. */
class NodeVolumes {
  readonly #view: ClusterView;
  readonly #plan: Plan;
  readonly #nodeName: string;
  readonly #node: Node | undefined;
  readonly #granted: Set<string>;
  readonly #inUse: Set<string>;

  constructor(view: ClusterView, nodeName: string, plan: Plan) {
    this.#view = view;
    this.#plan = plan;
    this.#nodeName = nodeName;
    this.#node = view.index.usable({ kind: "Node", name: nodeName });
    this.#granted = new Set(this.#node?.status?.volumesAttached?.map(({ name }) => name));
    this.#inUse = new Set(this.#node?.status?.volumesInUse);
  }

  reconcile(): void {
    const { index } = this.#view;
    const uses = index
      .find(podsWithClaimsByNode, this.#nodeName)
      .filter(({ object }) => !isPodFinished(object) && !isViewer(object))
      .flatMap(({ object: pod }) => externalUsesOf(this.#view, pod).map((use) => ({ pod, use })));
    const wanted = Map.groupBy(uses, ({ use }) => use.name);
    const attached = index
      .find(attachmentsByNode, this.#nodeName)
      .flatMap(({ object }) => object.metadata.annotations?.[attachedVolumeAnnotation] ?? []);
    for (const name of new Set([...this.#granted, ...attached, ...wanted.keys()])) {
      if (this.#plan.isFull) break;
      const users = wanted.get(name) ?? [];
      const attachment = attachmentOn(this.#view, name, this.#nodeName);
      if (attachment !== undefined && isInherited(this.#view, attachment)) {
        this.#withhold(name, attachment, users);
        continue;
      }
      // Restores both entries in a Node that was deleted and created again. Only its agent can tell that the volume is not in use.
      if (mayBeMounted(this.#view, name, this.#nodeName))
        for (const list of [this.#granted, this.#inUse]) list.add(name);
      if (!this.#granted.has(name)) for (const { pod } of users) this.#makeSingleton(pod);
      const first = users.find(({ use }) => isSingleWriter(use.claim)) ?? users[0];
      if (first === undefined) this.#release(name);
      else this.#provide(first.use, first.pod);
    }
    this.#writeNode();
  }

  /** The new machine cannot speak for the mounts of the old one, and a detach is no fence: attachers take the node's id from its present CSINode. */
  #withhold(name: string, attachment: VolumeAttachment, users: readonly { pod: Pod; use: ExternalUse }[]): void {
    this.#granted.delete(name);
    // The old machine can write only to its own disk.
    if (name.startsWith(`${standbyProvisioner}/`)) return this.#plan.remove(attachment);
    const writers = users.filter(({ use }) => isSingleWriter(use.claim));
    if (writers.length === 0 && users.length > 0) this.#plan.remove(attachment);
    for (const { pod, use } of writers)
      this.#warn(pod, "FailedAttachVolume", describeHold(this.#view, use, this.#nodeName));
  }

  /** For pods that got their node past the scheduler. Without the grant, they cannot have started. */
  #makeSingleton(pod: Pod): void {
    if (this.#view.sessions.size > 0 && !isSingletonPod(pod) && isSingletonByVolume(this.#view, pod))
      this.#plan.put(asSingleton(pod));
  }

  #provide(use: ExternalUse, pod: Pod): void {
    if (this.#node === undefined) return;
    const { name, claim, volume } = use;
    const attachment = attachmentOn(this.#view, name, this.#nodeName);
    const isAttachable = needsAttach(this.#view, volume);
    if (attachment === undefined && !isAttachable && !isSingleWriter(claim)) return void this.#granted.add(name);
    const isAttached = attachment?.status?.attached === true && attachment.metadata.deletionTimestamp === undefined;
    if (attachment === undefined) this.#attach(use, pod, this.#node);
    else if (isAttached) this.#grant(use, pod, attachment);
    // The CSIDriver that says so came after the pod.
    else if (!isAttachable) this.#plan.remove(attachment);
    else {
      const error = (attachment.status?.detachError ?? attachment.status?.attachError)?.message;
      if (error) this.#warn(pod, "FailedAttachVolume", `failed to attach volume "${volume.metadata.name}": ${error}`);
    }
  }

  #attach(use: ExternalUse, pod: Pod, node: Node): void {
    const subject = `volume "${use.volume.metadata.name}"`;
    // A Node that was created again shows its mounts only once its agent has registered.
    if (node.status?.capacity === undefined) return;
    if (hasStaleMount(this.#view, use, node))
      return this.#warn(pod, "FailedAttachVolume", `waiting for the node to clean up its former mount of ${subject}`);
    // With a grant, this only replaces an attachment that somebody deleted.
    const holders = this.#granted.has(use.name) ? [] : holdersOf(this.#view, use);
    const holder = holders.find((one) => one !== this.#nodeName);
    if (holder === undefined) return this.#plan.put(this.#newAttachment(use));
    this.#warn(
      pod,
      "FailedAttachVolume",
      `Multi-Attach error for ${subject}: ${describeHold(this.#view, use, holder)}`,
    );
  }

  #newAttachment({ name, volume }: ExternalUse): VolumeAttachment {
    const { moment } = this.#plan;
    const nodeName = this.#nodeName;
    const csi = needsAttach(this.#view, volume) ? volume.spec?.csi : undefined;
    const attachment: VolumeAttachment = {
      apiVersion: "storage.k8s.io/v1",
      kind: "VolumeAttachment",
      metadata: {
        name: csi
          ? `csi-${moment.sha256(csi.volumeHandle + csi.driver + nodeName)}`
          : `hold-${moment.sha256(`${name} ${nodeName}`)}`,
        ...newIdentity(moment),
      },
      spec: { attacher: csi?.driver ?? holdAttacher, nodeName, source: { persistentVolumeName: volume.metadata.name } },
      status: { attached: csi === undefined },
    };
    const existing = this.#view.index.usable<VolumeAttachment>(refOf(attachment));
    const isAdopted = existing?.spec.nodeName === nodeName;
    return annotated(isAdopted ? existing : attachment, attachedVolumeAnnotation, name);
  }

  #grant({ name, volume }: ExternalUse, pod: Pod, attachment: VolumeAttachment): void {
    this.#granted.add(name);
    const before = attachment.metadata.annotations?.[grantedAnnotation];
    const ids = machineIdsOf(this.#node).join(" ");
    if (before === undefined || (ids !== before && ids !== ""))
      this.#plan.put(annotated(attachment, grantedAnnotation, ids));
    if (before !== undefined || attachment.spec.attacher === holdAttacher) return;
    const message = `attached volume "${volume.metadata.name}" to node ${this.#nodeName}`;
    this.#plan.event({ about: pod, type: "Normal", reason: "SuccessfulAttachVolume", message, component });
  }

  #release(name: string): void {
    const attachment = attachmentOn(this.#view, name, this.#nodeName);
    if (this.#granted.has(name) && this.#inUse.has(name) && !this.#force(attachment)) return;
    this.#granted.delete(name);
    if (attachment !== undefined) this.#plan.remove(attachment);
  }

  /** Returns true if a volume may be taken although the node has not unmounted it, and makes the plan depend on the end of the session. */
  #force(attachment: VolumeAttachment | undefined): boolean {
    const view = this.#view;
    const node = this.#nodeName;
    if (!hasSessionEnded(view, node) || standingOf(view, node, this.#plan.moment.wallMs) === "alive") return false;
    const why = attachment && whyUnfenced(view, attachment);
    const name = attachment?.spec.source.persistentVolumeName ?? "";
    const about = view.index.usable({ kind: "PersistentVolume", name }) ?? attachment;
    if (about !== undefined) {
      const reason = why === undefined ? "ForcedDetach" : "WaitingForUnmount";
      this.#warn(about, reason, `the session of node ${node} has ended; ${why ?? "the volume is taken from it"}`);
    }
    if (why === undefined) this.#plan.expectSession(node, undefined);
    return why === undefined;
  }

  /** The write also makes a detach fail if the agent has begun a mount in the meantime. */
  #writeNode(): void {
    if (this.#node === undefined) return;
    const { volumesAttached = [], volumesInUse = [], ...rest } = this.#node.status ?? {};
    const granted = [...this.#granted].map((name) => ({ name, devicePath: "" }));
    const inUse = [...this.#inUse];
    if (isSame(granted, volumesAttached) && isSame(inUse, volumesInUse)) return;
    const status = {
      ...rest,
      ...(granted.length > 0 && { volumesAttached: granted }),
      ...(inUse.length > 0 && { volumesInUse: inUse }),
    };
    this.#plan.put({ ...this.#node, status } as Node);
  }

  #warn(about: KubernetesObject, reason: string, message: string): void {
    this.#plan.event({ about, type: "Warning", reason, message, component });
  }
}

/** Gives each node the CSI and NFS volumes of its pods, and takes them back once it has unmounted them or is fenced. */
export const attachDetach: Controller = {
  name: "attach-detach",
  rank: 1,
  reconcile(view, ref, moment) {
    const plan = new Plan(moment);
    new NodeVolumes(view, ref.name, plan).reconcile();
    return plan;
  },
};
