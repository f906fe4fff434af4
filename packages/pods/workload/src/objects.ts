/**
 * The types of Pods, Deployments and the other objects, which have the shape of Kubernetes', and pure functions on them.
 *
 * @packageDocumentation
 */
export { agentStartedKey, lostSessionOf, sessionEndedReason } from "./contract/lost-session.ts";
export {
  diskPressureTaint, memoryPressureTaint, nodeProblemKeys, notReadyRuntimeKey, notReadyTaint, unreachableTaint,
  shuttingDown,
} from "./contract/node-problems.ts";
export {
  fencingTokenAnnotation, fencingTokenVariable, formatPorts, isBuiltInRuntime, isSingletonPod, mirrorAnnotation,
  portsAnnotation, processAnnotation, reachedPort, runtimeOfPod, singletonAnnotation, singletonGroupAnnotation,
  workerAnnotation,
} from "./contract/pod-marks.ts";
export type { MachineUsage, PodUsage } from "./contract/pod-usage.ts";
export { ifGone, splitRemedy, toAcceptLoss, toRestore } from "./contract/remedies.ts";
export { unsoundMark } from "./contract/unsound-mark.ts";
export { compareQuantities, type ExactQuantity, readQuantity, writeQuantity } from "./core/admission/exact-quantity.ts";
export { afterDeletion } from "./core/controllers/lifecycle.ts";
export { pendingPod } from "./core/controllers/new-pod.ts";
export { withDefaults } from "./defaults/with-defaults.ts";
export { countedEvent, eventName, eventNamespace, type EventRecord } from "./events/event-record.ts";
export { isSame } from "./helpers/canonical.ts";
export { conditionOf, isConditionTrue, withCondition } from "./helpers/conditions.ts";
export { type CronSchedule, parseCronSchedule } from "./helpers/cron-schedule.ts";
export { resolveIntOrPercent } from "./helpers/int-or-string.ts";
export {
  apiVersionOf, controllerOf, controllerReference, groupOf, objectOf, referenceTo, refOf, refText, refTo, valueOf,
} from "./helpers/objects.ts";
export {
  availableFromMs, containersOf, containerStatusOf, isPodActive, isPodAvailable, isPodFinished, isPodReady,
} from "./helpers/pods.ts";
export { qosClassOf } from "./helpers/qos-class.ts";
export { parseQuantity } from "./helpers/quantity.ts";
export { formatSelector, hasLabels, type Labels, matchesLabels } from "./helpers/selectors.ts";
export { counterOf, durationMs } from "./helpers/int64.ts";
export { timeOf, timestamp } from "./helpers/time.ts";
export type {
  ControllerRevision, DaemonSet, DaemonSetSpec, DaemonSetStatus, Deployment, DeploymentSpec, DeploymentStatus,
  ReplicaSet, ReplicaSetSpec, ReplicaSetStatus, StatefulSet, StatefulSetSpec, StatefulSetStatus,
} from "./types/apps.ts";
export type {
  CustomMetricSource, HorizontalPodAutoscaler, HorizontalPodAutoscalerSpec, MetricSpec, MetricTarget, ScalingPolicy,
  ScalingRules,
} from "./types/autoscaling.ts";
export type {
  CronJob, CronJobSpec, CronJobStatus, Job, JobSpec, JobStatus, PodFailurePolicyRule,
} from "./types/batch.ts";
export type {
  Container, ContainerPort, EnvFromSource, EnvVar, ExecAction, HttpGetAction, KeySelector, LifecycleHandler,
  ObjectFieldSelector, Probe, ResourceFieldSelector, ResourceRequirements, SecurityContext, TcpSocketAction,
  VolumeMount,
} from "./types/container.ts";
export type {
  ConfigMap, Event, Namespace, Node, NodeSpec, NodeStatus, RuntimeClass, Secret, ServiceAccount, Taint,
} from "./types/core.ts";
export type {
  Condition, ConditionStatus, IntOrString, KubernetesObject, LabelSelector, LabelSelectorRequirement,
  LocalObjectReference, ObjectMeta, ObjectReference, OwnerReference, Quantity,
} from "./types/meta.ts";
export type {
  Affinity, ContainerState, ContainerStateTerminated, ContainerStatus, NodeAffinity, NodeSelectorRequirement,
  NodeSelectorTerm, Pod, PodAffinity, PodAffinityTerm, PodPhase, PodSecurityContext, PodSpec, PodStatus,
  PodTemplateSpec, RollingUpdate, TaintEffect, Toleration, TopologySpreadConstraint,
} from "./types/pod.ts";
export type { PodDisruptionBudget, PodDisruptionBudgetSpec, PodDisruptionBudgetStatus } from "./types/policy.ts";
export type {
  EndpointAddress, EndpointPort, Endpoints, EndpointSlice, EndpointSliceEndpoint, Service, ServicePort, ServiceSpec,
} from "./types/service.ts";
export type {
  CsiDriver, CsiNode, CsiNodeDriver, CsiPersistentVolume, PersistentVolume, SecretReference, StorageClass,
  VolumeAttachment,
} from "./types/storage.ts";
export type {
  ConfigMapVolume, CsiVolume, DownwardApiFile, KeyToPath, NfsVolume, PersistentVolumeClaim, PersistentVolumeClaimSpec,
  PersistentVolumeClaimTemplate, SecretVolume, Volume, VolumeProjection,
} from "./types/volume.ts";
