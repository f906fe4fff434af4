/** Translates the writes of controllers into the requests that Kubernetes' controllers send for the same purpose. */
import type { ResourceRef } from "@revoada/fabric";
import type { ControllerWrite, WriteStep } from "../../contract/controller-writes.ts";
import { isSame } from "../../helpers/canonical.ts";
import { refOf, refText } from "../../helpers/objects.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";

/** A write of a plan. `isGone`: the object is deleted. */
export interface PlannedWrite {
  readonly object: KubernetesObject;
  readonly isGone: boolean;
}

/** The controller that writes, and the object that it reconciles. */
interface Writer {
  readonly controller: string;
  readonly ref: ResourceRef;
}

/** The accounts that are not named `CONTROLLER-controller`, by controller, or by controller and written kind. Policies often name them. */
const accounts: Readonly<Record<string, string>> = {
  "attach-detach": "attachdetach-controller",
  "cron-job": "cronjob-controller",
  "disruption-budget": "disruption-controller",
  endpoints: "endpoint-controller",
  "endpoints EndpointSlice": "endpointslice-controller",
  "ephemeral-claims": "ephemeral-volume-controller",
  garbage: "generic-garbage-collector",
  "lost-pods": "node-controller",
  "replica-set": "replicaset-controller",
  scheduler: "system:kube-scheduler",
  "scheduler-new": "system:kube-scheduler",
  "service-addresses": "service-controller",
  "stateful-set": "statefulset-controller",
  "taint-eviction": "node-controller",
  "unpulled-pod": "node-controller",
  "volume-binder": "persistent-volume-binder",
  "volume-claim": "pvc-protection-controller",
};

/** These complete what `revoada apply` stored, expire events as etcd does for Kubernetes, or keep the records that fencing and failover need. */
const unreviewedControllers: ReadonlySet<string> = new Set([
  "adoption",
  "events",
  "patience",
  "displaced-pod",
  "image-handover",
  "image-copies",
  "restored-images",
]);
/** Only the collectors' writes of these are reviewed. In Kubernetes, the API server writes them as a part of another request. */
const bookkeepingKinds: ReadonlySet<string> = new Set([
  "ImageHandover",
  "ImageHold",
  "IPAddress",
  "RangeAllocation",
  "ResourceQuota",
  "StorageClass",
]);
/** These write their own object through its status, even where they change an annotation. */
const statusWriters: ReadonlySet<string> = new Set([
  "deployment",
  "replica-set",
  "stateful-set",
  "daemon-set",
  "disruption-budget",
  "job",
  "cron-job",
]);

const create: WriteStep = { operation: "CREATE", subresource: "" };
const remove: WriteStep = { operation: "DELETE", subresource: "" };
const update = (subresource: string): WriteStep => ({ operation: "UPDATE", subresource });

/** True for the controllers that delete objects of any kind. */
export function isCollector(controller: string): boolean {
  return controller === "garbage" || controller === "namespace";
}

function accountOf({ controller, ref }: Writer, { kind }: KubernetesObject, step: WriteStep): string {
  if (ref.kind === "ReplicationController" && controller === "replica-set") return "replication-controller";
  if (controller === "job" && kind === "Job" && step === remove) return "ttl-after-finished-controller";
  if (controller === "namespace" && step !== remove && kind === "ServiceAccount") return "service-account-controller";
  if (controller === "namespace" && step !== remove && kind === "ConfigMap") return "root-ca-cert-publisher";
  return accounts[`${controller} ${kind}`] ?? accounts[controller] ?? `${controller}-controller`;
}

/** The account that writes the events of a component. */
export function accountOfComponent(component: string): string {
  const others: Readonly<Record<string, string>> = {
    "daemonset-controller": "daemon-set-controller",
    "default-scheduler": "system:kube-scheduler",
    "garbage-collector-controller": "generic-garbage-collector",
    "persistentvolume-controller": "persistent-volume-binder",
    "taint-eviction-controller": "node-controller",
  };
  return others[component] ?? component;
}

function updateSteps({ controller, ref }: Writer, object: KubernetesObject, before: KubernetesObject): WriteStep[] {
  const { status, ...rest } = object as Pod;
  const { status: formerStatus, ...formerRest } = before as Pod;
  if (statusWriters.has(controller) && refText(ref) === refText(refOf(object))) return [update("status")];
  if (object.kind === "Pod" && controller.startsWith("scheduler") && rest.spec.nodeName !== formerRest.spec.nodeName)
    return [{ operation: "CREATE", subresource: "binding" }];
  // In Kubernetes, the API server allocates addresses and adds the finalizer of claims, and singletons do not exist.
  const isOwnBusiness =
    controller === "service-addresses" ||
    (controller === "volume-claim" && before.metadata.deletionTimestamp === undefined) ||
    (controller === "attach-detach" && object.kind === "Pod");
  const main = controller === "namespace" && object.kind === "Namespace" ? "finalize" : "";
  return [
    ...(isOwnBusiness || isSame(rest, formerRest) ? [] : [update(main)]),
    ...(isSame(status, formerStatus) ? [] : [update("status")]),
  ];
}

/** The steps of a write, and the object that they carry. */
function requestsOf(
  writer: Writer,
  { object, isGone }: PlannedWrite,
  before: KubernetesObject | undefined,
): Pick<ControllerWrite, "steps" | "object"> {
  // In Kubernetes a node registers itself.
  if (before === undefined) return { steps: isGone || object.kind === "Node" ? [] : [create], object };
  const { uid, deletionTimestamp, finalizers = [] } = before.metadata;
  if (deletionTimestamp === undefined && (isGone || object.metadata.deletionTimestamp !== undefined))
    return { steps: [remove], object: before };
  // A displaced pod starts again as it was admitted.
  if (!isGone) return { steps: uid === object.metadata.uid ? updateSteps(writer, object, before) : [], object };
  if (writer.controller === "namespace" && before.kind === "Namespace")
    return { steps: [update("finalize")], object: { ...before, spec: {} } as KubernetesObject };
  if (finalizers.length === 0 || writer.controller === "lost-pods") return { steps: [remove], object: before };
  return { steps: [update("")], object: { ...before, metadata: { ...before.metadata, finalizers: [] } } };
}

/** Undefined for a write that is no request in Kubernetes. */
export function controllerWrite(
  writer: Writer,
  planned: PlannedWrite,
  previous: ControllerWrite["previous"],
): ControllerWrite | undefined {
  const { controller } = writer;
  if (unreviewedControllers.has(controller)) return undefined;
  if (bookkeepingKinds.has(planned.object.kind) && !isCollector(controller)) return undefined;
  const { steps, object } = requestsOf(writer, planned, previous?.object);
  const [step] = steps;
  if (step === undefined) return undefined;
  const isNameGenerated = step === create && object.kind === "Pod" && controller !== "stateful-set";
  return { account: accountOf(writer, object, step), steps, object, previous, isNameGenerated };
}

/** True for a status that nothing else in its plan depends on. A Job and a CronJob record in theirs what they must not count or start twice. */
export function isDispensable({ controller }: Writer, { steps, object }: ControllerWrite): boolean {
  if (steps.some(({ subresource }) => subresource !== "status")) return false;
  return controller === "namespace" || (statusWriters.has(controller) && !object.apiVersion.startsWith("batch/"));
}
