/** The differences that remain, by reason. docs/kubernetes-differences.md lists them for users: change both together. */
import type { Difference } from "./differences.ts";

/** Matched against {@link Difference.where}. */
const knownDifferences: Readonly<Record<string, readonly RegExp[]>> = {
  "it is built in here": [
    /^extra (Formation|RoleShift|CustomResourceDefinition [\w.]+\.revoada\.dev|APIService v1\.(history\.)?revoada\.dev)/,
    /^extra (AppHistory|HistoryRequest|ClusterRole system:aggregate-to-(edit|view):history$)/,
    /^extra (NodeMetrics|PodMetrics|StorageClass local-path$|IPAddress of-one$)/,
    /^extra ((Service|Endpoints|EndpointSlice) kube-system\/kube-dns|IPAddress of-kube-dns$)/,
    /^ClusterRole \S+: allows\.\w+ (metrics\.k8s\.io|(history\.)?revoada\.dev)\//,
    /: metadata\.annotations\.revoada\.dev\//,
    /^Node one: (spec\.providerID|metadata\.labels\.topology\.kubernetes\.io\/zone|status\.runtimeHandlers\..*)$/,
    /^EndpointSlice \S+: endpoints\.\d\.zone$/,
    /^PersistentVolumeClaim shop\/data-db-0: metadata\.annotations\.volume\.kubernetes\.io\/selected-node$/,
  ],
  "Kubernetes has it only with further flags": [/^extra ConfigMap kube-system\/extension-apiserver-authentication$/],
  "it is newer than the Kubernetes that runs here": [
    /^ReplicaSet \S+: status\.terminatingReplicas$/,
    /^StatefulSet \S+: spec\.updateStrategy\.rollingUpdate\.maxUnavailable$/,
    /^Pod shop\/(gated|failing-placement): status\..*observedGeneration$/,
  ],
  "controllers are part of the node, and need no role": [
    /^missing (Cluster)?Role(Binding)? (\S+\/)?system:(controller:.*|(:leader-locking-)?kube-controller-manager)$/,
    /^missing ComponentStatus /,
  ],
  "an upgrade adds roles, but changes none": [
    /^extra ClusterRole system:aggregate-to-(edit|view):extensions$/,
    /^ClusterRole system:aggregate-to-(edit|view): allows\.\w+ extensions\//,
  ],
  "flow control has no effect": [/^missing (FlowSchema|PriorityLevelConfiguration) /],
  "gossip is the heartbeat, and controllers derive a Node's conditions from it": [
    /^Lease kube-node-lease\/one: spec\.leaseDurationSeconds$/,
    /^missing Lease kube-system\/apiserver-/,
    /^Node one: status\.conditions\.\w+\.reason$/,
  ],
  "default tolerations would delay failover; a DaemonSet's pods tolerate the taint that a lost node has here": [
    /^Pod \S+: spec\.tolerations\./,
  ],
  "the name is no valid key, and discovery does not take its order from APIServices": [
    /^(missing APIService v1\.|extra APIService v1\.apiregistration\.k8s\.io)$/,
    /^APIService \S+: spec\.(groupPriorityMinimum|versionPriority)$/,
  ],
  "it is a text for people": [
    /^ConfigMap \S+\/kube-root-ca\.crt: metadata\.annotations\.kubernetes\.io\/description$/,
    /^PriorityClass system-\S+: description$/,
  ],
  "only a part of Kubernetes reads it that does not run here": [
    /^missing ConfigMap kube-system\/kube-apiserver-legacy-service-account-token-tracking$/,
    /^Node one: metadata\.annotations\.node\.alpha\.kubernetes\.io\/ttl$/,
    /^CSINode one: metadata\.annotations\.storage\.alpha\.kubernetes\.io\/migrated-plugins$/,
    /: metadata\.annotations\.endpoints\.kubernetes\.io\/last-change-trigger-time$/,
    /: metadata\.(annotations\.deprecated\.daemonset\.template\.generation|labels\.pod-template-generation)$/,
    /^PersistentVolume disk: spec\.claimRef\.resourceVersion$/,
  ],
  "the field is newer than the Kubernetes that the test runs": [/^CSINode one: status$/],
  "a field that Kubernetes leaves out has its empty or implied value": [
    /: status\.(numberUnavailable|currentReplicas|(ready|available|fullyLabeled)Replicas)$/,
    /: status\.(initC|c)ontainerStatuses\.\d\.resources/,
    /^Endpoint\w+ \S+: \S+\.targetRef\.apiVersion$/,
    /^ControllerRevision shop\/db-\*: metadata\.labels\.controller-revision-hash$/,
  ],
  "it holds the conditions as one text, which autoscaling/v2 shows as fields": [
    /^HorizontalPodAutoscalerV1 \S+: metadata\.annotations\.\S+\/conditions$/,
  ],
  "one controller writes Endpoints and slices, which belong to their Service": [
    /^Endpoint\w+ \S+: metadata\.ownerReferences\./,
    /^EndpointSlice \S+: metadata\.(generateName|generation)$/,
  ],
  "it happens in one transaction": [
    /^Job \S+: status\.uncountedTerminatedPods$/,
    /^ReplicaSet \S+: (metadata\.generation|status\.observedGeneration)$/,
  ],
  "the agent prepares the network first, and pulls an image when it starts the container": [
    /^Pod shop\/failing-volume: status\.(podIP|conditions\.PodReadyToStartContainers\.status|.*\.waiting\.message)/,
    /^missing Event Pulled of Pod failing-config /,
  ],
  "nothing that runs depends on the object": [/^(ServiceCIDR|VolumeAttributesClass) \S+: metadata\.finalizers\./],
  "it is not implemented": [
    /^Node one: status\.((capacity|allocatable)\.hugepages-|nodeInfo\.swap)/,
    /^ValidatingAdmissionPolicy \S+: status/,
  ],
  "a container without an image is a process": [/^(create|update) .* without \S+ontainers\.0\.image:/],
  "Kubernetes accepts it only for compatibility": [
    /^create .* with (\S+\.terminationGracePeriodSeconds|ports\.0\.port) = -1:/,
    /^create LimitRange limits without metadata/,
  ],
  "Kubernetes checks node ports only when it allocates them, which a dry run does not": [
    /^create Service web with spec\.ports\.0\.nodePort = -1:/,
  ],
};

export function isKnown({ where }: Difference): boolean {
  return Object.values(knownDifferences).some((patterns) => patterns.some((pattern) => pattern.test(where)));
}
