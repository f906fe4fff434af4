import type { ResourceRef } from "@revoada/fabric";
import { isRefusedPod } from "../admission/face-pods.ts";
import { reconcileCronJob } from "../controllers/cron-job.ts";
import { reconcileDaemonSet } from "../controllers/daemon-set.ts";
import { Backends } from "../controllers/endpoints/backends.ts";
import { forgetService, reconcileService } from "../controllers/endpoints/endpoints.ts";
import { reconcileEphemeralClaims } from "../controllers/ephemeral-claims.ts";
import { reconcileEvents } from "../controllers/expired-events.ts";
import { reconcileGarbage } from "../controllers/garbage.ts";
import { reconcileJob } from "../controllers/job/job.ts";
import { withJobSelector } from "../controllers/job/job-pod.ts";
import { OpenPods } from "../controllers/job/open-pods.ts";
import { reconcileNamespace } from "../controllers/namespace.ts";
import { reconcileStatefulSet } from "../controllers/stateful-set/stateful-set.ts";
import { reconcileDeployment } from "../controllers/deployment/deployment.ts";
import { reconcileLostPods } from "../controllers/nodes/lost-pods.ts";
import { reconcileNode } from "../controllers/nodes/node.ts";
import { reconcilePatience } from "../controllers/nodes/patience.ts";
import { reconcileTaints } from "../controllers/nodes/taint-eviction.ts";
import { reconcileReplicaSet, type ReplicaCounts, replicaCounts, selectorOf } from "../controllers/replica-set.ts";
import { policyOf } from "../controllers/ended-pods.ts";
import { reconcileDisplacedPod } from "../controllers/displaced-pods.ts";
import { BudgetPods, reconcileDisruptionBudget } from "../controllers/disruption-budget.ts";
import { keepsClaim, reconcileVolumeClaim } from "../controllers/volume-claim.ts";
import { volumeBinder } from "../controllers/persistent-volume.ts";
import { serviceAddresses } from "../controllers/service-addresses.ts";
import { Plan, type Moment } from "../controllers/plan.ts";
import { isMemberNode } from "../../contract/registered-node.ts";
import { awakened } from "../../contract/dormant.ts";
import { admitAppliedPod } from "../controllers/applied-pod.ts";
import { adopted } from "../controllers/adoption.ts";
import { controllerOf, createdMs, refOf, refText, refTo, valueOf } from "../../helpers/objects.ts";
import { imageCopiesDelayMs, reconcileImageCopies } from "../images/copies.ts";
import { reconcileForeignPod } from "../images/foreign-pods.ts";
import { reconcileDisrupted, reconcileHandover, wasReplaced } from "../images/handover.ts";
import { foreignImage, nextPodOf } from "../images/platforms.ts";
import { reconcileRestoredImages } from "../images/restored-workloads.ts";
import { reconcileUnpulledPod } from "../images/unpulled-pods.ts";
import { pullCondition, updatePulls } from "../images/update-pulls.ts";
import { hasRuntimeFor } from "../scheduler/runtimes.ts";
import { schedule } from "../scheduler/schedule.ts";
import { attachDetach } from "../storage/attach-detach.ts";
import { isSingletonByVolume } from "../storage/external-uses.ts";
import type { ControllerRevision, DaemonSet, Deployment, ReplicaSet, StatefulSet } from "../../types/apps.ts";
import type { CronJob, Job } from "../../types/batch.ts";
import type { Event, Namespace, Node } from "../../types/core.ts";
import type { Endpoints, Service } from "../../types/service.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import type { PodDisruptionBudget } from "../../types/policy.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { unknownFields } from "./check-object.ts";
import { nameKey, podsByClaim, schedulablePods, slicesByService, untriedPods, volumesByClaim } from "./lookups.ts";
import { standingOf, type ClusterView } from "./cluster-view.ts";
import type { ObjectIndex } from "./object-index.ts";
import { jobsAwaitCopies } from "./standby-jobs.ts";
import type { Controller } from "./tasks.ts";

/** A controller that is only called for existing, valid objects with a uid. */
function ofObject<Type extends KubernetesObject>(
  name: string,
  reconcile: (object: Type, view: ClusterView, moment: Moment) => Plan,
): Controller {
  return {
    name,
    rank: 1,
    reconcile(view, ref, moment) {
      const item = view.index.get(ref);
      if (item === undefined || item.ignored !== undefined || item.object.metadata.uid === undefined) return undefined;
      return reconcile(item.object as Type, view, moment);
    },
  };
}

function replicaCountsOf(set: ReplicaSet, index: ObjectIndex): ReplicaCounts {
  const { selector, template, minReadySeconds } = set.spec;
  const inputs = [selector, template, minReadySeconds, policyOf(set)];
  return index.summary(set, { inputs, create: () => replicaCounts(set) });
}

const deployment = ofObject<Deployment>("deployment", (object, cluster, moment) => {
  const { index } = cluster;
  const { namespace } = object.metadata;
  const { metadata: { annotations = {} } = {}, spec } = object.spec.template;
  const pod: Pod = { apiVersion: "v1", kind: "Pod", metadata: { ...object.metadata, annotations }, spec };
  const view = {
    deployment: object,
    hasSingleWriterVolume: isSingletonByVolume({ index }, pod),
    replicaSets: index.candidates<ReplicaSet>(object, "apps/ReplicaSet", object.spec.selector),
    pullsFor: (sets: readonly ReplicaSet[]) => pullCondition(updatePulls(cluster, object, sets)),
    countsOf: (set: ReplicaSet) => replicaCountsOf(set, index),
    isTaken: (name: string) =>
      index.get(refTo({ apiVersion: "apps/v1", kind: "ReplicaSet" }, name, namespace)) !== undefined,
  };
  return reconcileDeployment(view, moment);
});

const replicaSet = ofObject<ReplicaSet>("replica-set", (object, { index }, moment) => {
  const view = {
    replicaSet: object,
    counts: replicaCountsOf(object, index),
    pods: () => index.controlledBy<Pod>(object, "/Pod"),
    orphans: index.orphans<Pod>(object, "/Pod", selectorOf(object)),
  };
  return reconcileReplicaSet(view, moment);
});

/** Recovers an overwritten owner's uid from its dependents, and a claim's from its volume, which a new uid would release. */
function knownUidOf({ index }: ClusterView, ref: ResourceRef): string | undefined {
  if (ref.kind === "PersistentVolumeClaim" && index.get(ref)?.isOverwrite === true) {
    const volumes = index.find(volumesByClaim, nameKey(ref.namespace, ref.name));
    // The volume of a deleted claim of this name stays bound while a pod runs on it.
    const [bound] = volumes
      .map(({ object }) => object)
      .filter(({ status, spec }) => status?.phase !== "Released" && spec?.claimRef?.uid)
      .toSorted((a, b) => createdMs(b) - createdMs(a));
    if (bound?.spec?.claimRef?.uid !== undefined) return bound.spec.claimRef.uid;
  }
  return index
    .withControllerNamed(ref)
    .map(({ object }) => controllerOf(object)?.uid ?? "")
    .find((uid) => index.withUid(uid) === undefined);
}

const adoption: Controller = {
  name: "adoption",
  rank: 0,
  reconcile(view, ref, moment) {
    const item = view.index.get(ref);
    if (item === undefined || item.ignored !== undefined || item.object.metadata.uid !== undefined) return undefined;
    const plan = new Plan(moment);
    const before = view.overwritten.get(refText(ref));
    // A pod that was refused has never run, so the next attempt is a new pod.
    const former = ref.kind === "Pod" && before !== undefined && isRefusedPod(before as Pod) ? undefined : before;
    const object = adopted(awakened(item.object), former, knownUidOf(view, ref), moment);
    if (ref.kind === "Pod" && ref.group === undefined) admitAppliedPod(object as Pod, former as Pod | undefined, plan);
    else plan.put(object);
    for (const path of unknownFields(ref, valueOf(item.object))) {
      const message = `unknown field "${path}" is ignored`;
      plan.event({ about: object, type: "Warning", reason: "UnknownField", message, component: "controllers" });
    }
    return plan;
  },
};

const nodeObjects: Controller = {
  name: "node",
  rank: 0,
  reconcile(view, ref, moment) {
    const found: Node | undefined = view.index.get(ref)?.object;
    const member = view.members.get(ref.name);
    if (member !== undefined) return reconcileNode(found, member, standingOf(view, ref.name, moment.wallMs), moment);
    // Deletes the Node of a former member, but not one created through the API.
    if (found === undefined || !isMemberNode(found)) return undefined;
    const plan = new Plan(moment);
    plan.drop(found);
    return plan;
  },
};

function revisionsOf(owner: KubernetesObject, { index }: ClusterView): readonly ControllerRevision[] {
  return index.controlledBy(owner, "apps/ControllerRevision");
}

const statefulSet = ofObject<StatefulSet>("stateful-set", (set, view, moment) => {
  const { index } = view;
  const { namespace } = set.metadata;
  const claimKind = { apiVersion: "v1", kind: "PersistentVolumeClaim" };
  return reconcileStatefulSet(
    {
      set,
      pods: index.candidates<Pod>(set, "/Pod", set.spec.selector),
      revisions: revisionsOf(set, view),
      hasPod: (name) => index.get(refTo({ apiVersion: "v1", kind: "Pod" }, name, namespace)) !== undefined,
      claimNamed: (name) => index.get(refTo(claimKind, name, namespace))?.object,
    },
    moment,
  );
});

const daemonSet = ofObject<DaemonSet>("daemon-set", (set, view, moment) => {
  const nodes = [...view.index.ofKind<Node>("Node")].map(({ object }) => object);
  const pods = view.index.candidates<Pod>(set, "/Pod", set.spec.selector);
  const sharesName = view.index.get({ ...refOf(set), kind: "StatefulSet" }) !== undefined;
  const hasRuntime = (node: Node): boolean => hasRuntimeFor(set.spec.template, node, view.index);
  const foreignImageOn = (node: Node): string | undefined => foreignImage(nextPodOf(set), node, view.index);
  const revisions = revisionsOf(set, view);
  return reconcileDaemonSet({ set, nodes, pods, sharesName, hasRuntime, foreignImageOn, revisions }, moment);
});

const job = ofObject<Job>("job", (object, view, moment) => {
  const { index } = view;
  const { selector } = withJobSelector(object).spec;
  const open = index.summary(object, { inputs: [selector], create: () => new OpenPods(selector) });
  const hasStandbys = (): boolean => jobsAwaitCopies(view, object.metadata.namespace);
  return reconcileJob(object, [...open.list(), ...index.orphans<Pod>(object, "/Pod", selector)], hasStandbys, moment);
});

const cronJob = ofObject<CronJob>("cron-job", (object, { index }, moment) =>
  reconcileCronJob(object, index.controlledBy<Job>(object, "batch/Job"), moment),
);

const volumeClaim = ofObject<PersistentVolumeClaim>("volume-claim", (claim, { index }, moment) => {
  const { namespace, name } = claim.metadata;
  const isUsed = index.find(podsByClaim, nameKey(namespace, name)).some(({ object }) => keepsClaim(object, claim));
  return reconcileVolumeClaim(claim, isUsed, moment);
});

/** The desired replicas of these pods' top-level owners. A pod whose owner states none counts as one. */
function wantedBy(pods: BudgetPods, { index, kinds }: ClusterView): number {
  const owners = new Map<KubernetesObject | string, number>();
  for (const [uid, count] of pods.byController) {
    let owner = index.withUid(uid)?.object;
    const parent = owner?.kind === "ReplicaSet" ? index.withUid(controllerOf(owner)?.uid ?? "")?.object : undefined;
    if (parent !== undefined && kinds.replicasOf(parent) !== undefined) owner = parent;
    const replicas = owner && kinds.replicasOf(owner);
    if (owner === undefined || replicas === undefined) owners.set(uid, count);
    else owners.set(owner, replicas);
  }
  return [...owners.values()].reduce((sum, replicas) => sum + replicas, 0);
}

const disruptionBudget = ofObject<PodDisruptionBudget>("disruption-budget", (budget, view, moment) => {
  const selector = budget.spec?.selector;
  const create = (): BudgetPods => new BudgetPods();
  const pods = selector === undefined ? create() : view.index.summary(budget, { selector, inputs: [], create });
  return reconcileDisruptionBudget({ budget, pods, wanted: wantedBy(pods, view) }, moment);
});

const garbage: Controller = {
  name: "garbage",
  rank: 4,
  reconcile(view, ref, moment) {
    const item = view.index.get(ref);
    return item === undefined || item.ignored !== undefined ? undefined : reconcileGarbage(item.object, view, moment);
  },
};

const namespace: Controller = {
  name: "namespace",
  rank: 4,
  reconcile({ index, certificateAuthority, loadedNamespaces }, ref, moment) {
    const found: Namespace | undefined = index.get(ref)?.object;
    if (found === undefined) return undefined;
    const isContentComplete = loadedNamespaces.get(ref.name) === "fully";
    const content = index.inNamespace(ref.name).map(({ object }) => object);
    const find = (kind: string, name: string): KubernetesObject | undefined =>
      index.get({ kind, namespace: ref.name, name })?.object;
    return reconcileNamespace({ namespace: found, content, find, isContentComplete, certificateAuthority }, moment);
  },
};

const zoneTexts = new WeakMap<ClusterView["members"], string>();

/** Most changes of the members leave this text as it is. */
function zonesOf(members: ClusterView["members"]): string {
  const text = zoneTexts.get(members) ?? JSON.stringify(Array.from(members, ([name, { zone }]) => [name, zone]));
  zoneTexts.set(members, text);
  return text;
}

const endpoints: Controller = {
  name: "endpoints",
  rank: 4,
  reconcile({ index, members }, ref, moment) {
    const stored = index.get({ ...ref, kind: "Endpoints" });
    const found: Endpoints | undefined = stored?.object;
    const slices = index.find(slicesByService, nameKey(ref.namespace, ref.name)).map(({ object }) => object);
    const item = index.get(ref);
    if (item === undefined) return forgetService(found, slices, moment);
    if (item.ignored !== undefined) return undefined;
    const service: Service = item.object;
    const selector = { matchLabels: service.spec?.selector ?? {} };
    const zoneOf = (node: string): string | undefined => members.get(node)?.zone;
    const backends = (): Backends =>
      index.summary(service, {
        selector,
        inputs: [service, zonesOf(members)],
        create: () => new Backends(service, zoneOf),
      });
    const areEndpointsValid = stored?.ignored === undefined;
    return reconcileService({ service, backends, endpoints: found, areEndpointsValid, slices }, moment);
  },
};

const events: Controller = {
  name: "events",
  rank: 4,
  reconcile({ index, eventKeepMs }, _ref, moment) {
    return reconcileEvents(
      index.ofKind<Event>("Event").map(({ object }) => object),
      moment,
      eventKeepMs,
    );
  },
};

const lostPods: Controller = {
  name: "lost-pods",
  rank: 0,
  reconcile: (view, ref, moment) => reconcileLostPods(view, ref.name, moment),
};

const taintEviction = ofObject<Node>("taint-eviction", reconcileTaints);

const ephemeralClaims = ofObject<Pod>("ephemeral-claims", reconcileEphemeralClaims);

const displacedPod = ofObject<Pod>("displaced-pod", (pod, _view, moment) => reconcileDisplacedPod(pod, moment));

const patience = ofObject<Pod>("patience", reconcilePatience);

/** These four have the lowest rank, so that a replacement has its pins before the scheduler and the agent see it. */
const imageHandover: Controller = { ...ofObject("image-handover", reconcileHandover), rank: 0 };

const restoredImages: Controller = { ...ofObject("restored-images", reconcileRestoredImages), rank: 0 };

const disruptedPod: Controller = {
  name: "disrupted-pod",
  rank: 0,
  reconcile: (view, _ref, moment, pod) => reconcileDisrupted(view, pod as Pod, moment),
};

const foundDisruptedPod: Controller = {
  name: "found-disrupted-pod",
  rank: 0,
  reconcile: (view, _ref, moment, pod) =>
    wasReplaced(view, pod as Pod) ? undefined : reconcileDisrupted(view, pod as Pod, moment),
};

const unpulledPod = ofObject<Pod>("unpulled-pod", reconcileUnpulledPod);

const foreignPod = ofObject<Pod>("foreign-pod", reconcileForeignPod);

const imageCopies: Controller = {
  name: "image-copies",
  rank: 4,
  delayMs: imageCopiesDelayMs,
  reconcile: (view, _ref, moment) => reconcileImageCopies(view, moment),
};

const scheduler: Controller = {
  name: "scheduler",
  rank: 2,
  reconcile: (view, _ref, moment) => schedule(view, view.index.find(schedulablePods), moment),
};

/** Runs after the pass over all pending pods, so that freed room goes to pods in the order of their priority. */
const newPodScheduler: Controller = {
  name: "scheduler-new",
  rank: 3,
  reconcile: (view, _ref, moment) => schedule(view, view.index.find(untriedPods), moment),
};

/** All controllers by name. Failover has the lowest rank and runs first; cleanup runs last. */
export const controllers: ReadonlyMap<string, Controller> = new Map(
  [
    adoption,
    nodeObjects,
    lostPods,
    taintEviction,
    patience,
    deployment,
    replicaSet,
    statefulSet,
    daemonSet,
    job,
    cronJob,
    displacedPod,
    disruptedPod,
    foundDisruptedPod,
    imageHandover,
    restoredImages,
    unpulledPod,
    foreignPod,
    imageCopies,
    ephemeralClaims,
    volumeClaim,
    volumeBinder,
    attachDetach,
    serviceAddresses,
    disruptionBudget,
    scheduler,
    newPodScheduler,
    endpoints,
    namespace,
    garbage,
    events,
  ].map((one) => [one.name, one]),
);
