/**
 * What kinds and fields are for, shown by `kubectl explain`. A line is a type or a field with its description; `*` stands for
 * every type that has no line of its own for the field.
 */
export const descriptionTable = `
admissionregistration.v1.MutatingAdmissionPolicy Mutates objects with CEL expressions before they are stored.
admissionregistration.v1.MutatingAdmissionPolicyBinding Applies a mutating policy to a set of resources.
admissionregistration.v1.MutatingWebhookConfiguration Webhooks that may change objects before they are stored.
admissionregistration.v1.ValidatingAdmissionPolicy Validates requests with CEL expressions.
admissionregistration.v1.ValidatingAdmissionPolicyBinding Applies a validating policy to a set of resources.
admissionregistration.v1.ValidatingWebhookConfiguration Webhooks that may deny requests.
apiextensions.v1.CustomResourceDefinition Adds a kind to the API, with the schema of its objects.
apiregistration.v1.APIService Registers the server of an API group version.
apps.v1.ControllerRevision A former state of a DaemonSet or a StatefulSet.
apps.v1.DaemonSet Runs one pod on each matching node.
apps.v1.Deployment Runs identical pods and rolls out changes of their template.
apps.v1.DeploymentSpec.minReadySeconds How long a new pod has to be ready before it counts as available.
apps.v1.DeploymentSpec.paused Suspends rollouts.
apps.v1.DeploymentSpec.progressDeadlineSeconds How long a rollout may stand still before it is reported as failed.
apps.v1.DeploymentSpec.strategy How old pods are replaced by new ones.
apps.v1.DeploymentStrategy.rollingUpdate Bounds on extra and unavailable pods during a rollout.
apps.v1.DeploymentStrategy.type RollingUpdate replaces pods gradually, Recreate all at once.
apps.v1.ReplicaSet Keeps a number of identical pods running.
apps.v1.RollingUpdateDeployment.maxSurge How many pods may run beyond the wanted number, as a number or a percentage.
apps.v1.RollingUpdateDeployment.maxUnavailable How many pods may be missing, as a number or a percentage.
apps.v1.StatefulSet Runs pods with stable names and storage, at most one instance of each.
apps.v1.StatefulSetSpec.ordinals Which number the first pod has.
apps.v1.StatefulSetSpec.persistentVolumeClaimRetentionPolicy Whether claims are deleted when the set is deleted or scaled down.
apps.v1.StatefulSetSpec.podManagementPolicy Whether pods start one after another or all at once.
apps.v1.StatefulSetSpec.serviceName The service that gives the pods their names in DNS.
apps.v1.StatefulSetSpec.volumeClaimTemplates Storage that each pod gets for itself and keeps.
authentication.v1.SelfSubjectReview Returns the caller's identity.
authentication.v1.TokenRequest Requests a token of a service account.
authentication.v1.TokenReview Authenticates a token.
authorization.v1.LocalSubjectAccessReview Checks a user's permission in one namespace.
authorization.v1.SelfSubjectAccessReview Asks whether the caller may do something.
authorization.v1.SelfSubjectRulesReview Lists what the caller may do in a namespace.
authorization.v1.SubjectAccessReview Checks a user's permission.
autoscaling.v1.HorizontalPodAutoscaler Changes the number of replicas by the use of CPU.
autoscaling.v1.Scale The desired and current replica counts of a workload.
autoscaling.v2.HorizontalPodAutoscaler Changes the number of replicas by metrics.
autoscaling.v2.HorizontalPodAutoscalerSpec.behavior How fast the number may rise and fall.
autoscaling.v2.HorizontalPodAutoscalerSpec.maxReplicas The upper bound on replicas.
autoscaling.v2.HorizontalPodAutoscalerSpec.metrics The metrics that determine the replica count.
autoscaling.v2.HorizontalPodAutoscalerSpec.minReplicas The lower bound on replicas.
autoscaling.v2.HorizontalPodAutoscalerSpec.scaleTargetRef What is scaled.
autoscaling.v2.MetricSpec.containerResource The use of CPU or memory by one container of each pod.
autoscaling.v2.MetricSpec.external A metric of something outside of the cluster.
autoscaling.v2.MetricSpec.object A metric of another object, such as an ingress.
autoscaling.v2.MetricSpec.pods A metric of the pods, as an average.
autoscaling.v2.MetricSpec.resource The use of CPU or memory by the pods.
autoscaling.v2.MetricSpec.type Which of the other fields holds the metric.
batch.v1.CronJob Creates Jobs on a schedule.
batch.v1.CronJobSpec.concurrencyPolicy What happens when a job is due and the last one still runs.
batch.v1.CronJobSpec.failedJobsHistoryLimit How many failed jobs are kept.
batch.v1.CronJobSpec.jobTemplate The template for new Jobs.
batch.v1.CronJobSpec.schedule When a job is due, in the format of cron.
batch.v1.CronJobSpec.startingDeadlineSeconds How late a job may start; a later one is left out.
batch.v1.CronJobSpec.successfulJobsHistoryLimit How many jobs that succeeded are kept.
batch.v1.CronJobSpec.timeZone The time zone of the schedule.
batch.v1.Job Runs pods until enough of them have succeeded.
batch.v1.JobSpec.activeDeadlineSeconds How long the job may run in all.
batch.v1.JobSpec.backoffLimit How often pods may fail before the job does.
batch.v1.JobSpec.backoffLimitPerIndex How often the pod of one index may fail.
batch.v1.JobSpec.completionMode Whether each success counts, or one for each index.
batch.v1.JobSpec.completions How many pods have to succeed.
batch.v1.JobSpec.managedBy The controller that runs the job, if it is another than the cluster's own.
batch.v1.JobSpec.manualSelector Whether the selector is chosen by hand.
batch.v1.JobSpec.maxFailedIndexes How many indexes may fail before the job does.
batch.v1.JobSpec.parallelism How many pods run at once.
batch.v1.JobSpec.podFailurePolicy Which failures end the job and which do not count.
batch.v1.JobSpec.podReplacementPolicy Whether a pod is replaced when it is ending or when it has ended.
batch.v1.JobSpec.successPolicy When the job has succeeded before all its pods have.
batch.v1.JobSpec.ttlSecondsAfterFinished How long the job is kept after its end.
certificates.v1.CertificateSigningRequest Requests a certificate to be signed.
coordination.v1.Lease A time-limited lock, used for leader election.
core.v1.Affinity.nodeAffinity Which nodes the pod needs or prefers.
core.v1.Affinity.podAffinity Pods to be scheduled close to.
core.v1.Affinity.podAntiAffinity Pods to be scheduled away from.
core.v1.Binding Puts a pod on a node.
core.v1.Capabilities.add Capabilities that the container gets besides the usual ones.
core.v1.Capabilities.drop Capabilities that the container does not get.
core.v1.ConfigMap Configuration that pods read as environment variables or files.
core.v1.ConfigMap.binaryData Binary values, in base64.
core.v1.ConfigMap.data Text values by key.
core.v1.ConfigMap.immutable Prevents changes of the data.
core.v1.Container One program of a pod.
core.v1.Container.args Arguments of the command.
core.v1.Container.command The entry point. Defaults to the image's.
core.v1.Container.env Environment variables.
core.v1.Container.envFrom ConfigMaps and Secrets whose keys all become environment variables.
core.v1.Container.image The image to run. Without one, the command runs as a host process.
core.v1.Container.imagePullPolicy When the image is fetched again.
core.v1.Container.lifecycle Hooks that run after the start and before the stop.
core.v1.Container.livenessProbe A check that restarts the container when it fails.
core.v1.Container.name The name of the container within its pod.
core.v1.Container.ports Ports that the container listens on.
core.v1.Container.readinessProbe A check that decides whether the pod gets traffic.
core.v1.Container.resizePolicy Whether the container restarts when its resources change.
core.v1.Container.resources How much CPU and memory the container needs and may use.
core.v1.Container.restartPolicy Always makes an init container a sidecar.
core.v1.Container.restartPolicyRules Which exit codes start the container again.
core.v1.Container.securityContext User, group and privileges of the container.
core.v1.Container.startupProbe A check that the other ones wait for.
core.v1.Container.stdin Keeps standard input open.
core.v1.Container.stdinOnce Whether its input ends with the first client.
core.v1.Container.terminationMessagePath The file that holds the container's last message.
core.v1.Container.terminationMessagePolicy Where the last message comes from: the file, or the log if the container failed.
core.v1.Container.tty Whether the container has a terminal.
core.v1.Container.volumeDevices Volumes that the container uses as devices.
core.v1.Container.volumeMounts Where volumes appear in the container.
core.v1.Container.workingDir The directory that the command starts in.
core.v1.ContainerPort.containerPort The port in the pod.
core.v1.ContainerPort.hostIP The address of the node that the port is bound to.
core.v1.ContainerPort.hostPort A port of the node that leads to this one.
core.v1.EmptyDirVolumeSource.medium Memory for a volume in memory; the disk of the node unless set.
core.v1.EmptyDirVolumeSource.sizeLimit How much the volume may hold.
core.v1.Endpoints Addresses behind a service; EndpointSlices replace them.
core.v1.EnvFromSource.prefix A prefix for each variable name.
core.v1.EnvVar.value The value; $(NAME) stands for a variable that was set before.
core.v1.EnvVar.valueFrom Where the value comes from, instead of value.
core.v1.EnvVarSource.fieldRef A field of the pod.
core.v1.EnvVarSource.fileKeyRef A variable in a file of a volume.
core.v1.EnvVarSource.resourceFieldRef Resources of a container.
core.v1.Event Something that happened to an object.
core.v1.ExecAction.command The command and its arguments; no shell runs it.
core.v1.GRPCAction.service The service name in the health check request.
core.v1.HTTPGetAction.host The host to connect to; the pod's address unless set.
core.v1.HTTPGetAction.httpHeaders Headers of the request.
core.v1.HTTPGetAction.scheme HTTP or HTTPS.
core.v1.HostPathVolumeSource.path The path on the node.
core.v1.HostPathVolumeSource.type The required file type, and whether to create it.
core.v1.Lifecycle.postStart Done as soon as the container has started.
core.v1.Lifecycle.preStop Done before the container is told to end.
core.v1.Lifecycle.stopSignal The signal that ends the container.
core.v1.LifecycleHandler.sleep Waits for some time.
core.v1.LimitRange Bounds and defaults for the resources of pods in a namespace.
core.v1.LimitRangeItem.default Limits of containers that name none.
core.v1.LimitRangeItem.defaultRequest Requests of containers that name none.
core.v1.LimitRangeItem.max The most that one may use.
core.v1.LimitRangeItem.maxLimitRequestRatio How far a limit may lie above its request.
core.v1.LimitRangeItem.min The least that one must ask for.
core.v1.LimitRangeItem.type What the limits apply to: Container, Pod or PersistentVolumeClaim.
core.v1.Namespace A scope for names, permissions and quotas.
core.v1.Node A machine that runs pods.
core.v1.NodeSpec.taints Taints repel pods that do not tolerate them.
core.v1.NodeSpec.unschedulable Whether new pods are kept off the node.
core.v1.PersistentVolume Storage that outlives pods.
core.v1.PersistentVolumeClaim Requests storage.
core.v1.PersistentVolumeClaimSpec.accessModes How many nodes use the volume at once, and whether they write.
core.v1.PersistentVolumeClaimSpec.dataSource What the volume is filled from: a snapshot or another claim.
core.v1.PersistentVolumeClaimSpec.dataSourceRef What the volume is filled from, which may be of any kind.
core.v1.PersistentVolumeClaimSpec.resources How much storage is asked for.
core.v1.PersistentVolumeClaimSpec.storageClassName The kind of storage; the cluster's default unless set.
core.v1.PersistentVolumeClaimSpec.volumeAttributesClassName Qualities of the storage.
core.v1.PersistentVolumeClaimSpec.volumeMode Filesystem, or Block for a plain device.
core.v1.PersistentVolumeClaimSpec.volumeName The bound volume.
core.v1.Pod One or more containers that run together on one node.
core.v1.PodSecurityContext.fsGroup The group that owns the files of volumes.
core.v1.PodSecurityContext.fsGroupChangePolicy Whether the group of all files is set each time, or only where it differs.
core.v1.PodSecurityContext.seLinuxChangePolicy How volumes get their SELinux label.
core.v1.PodSecurityContext.supplementalGroups Additional group ids.
core.v1.PodSecurityContext.supplementalGroupsPolicy Whether the groups of the image count too.
core.v1.PodSecurityContext.sysctls Settings of the kernel for the pod.
core.v1.PodSpec.activeDeadlineSeconds How long the pod may run.
core.v1.PodSpec.affinity Scheduling rules about nodes and other pods.
core.v1.PodSpec.automountServiceAccountToken Whether the service account's token is mounted.
core.v1.PodSpec.containers The programs of the pod, at least one.
core.v1.PodSpec.dnsConfig Name servers and search domains besides those of the policy.
core.v1.PodSpec.dnsPolicy Where names are looked up: in the cluster first, or as on the node.
core.v1.PodSpec.enableServiceLinks Whether variables name the services of the namespace.
core.v1.PodSpec.ephemeralContainers Debug containers added to the running pod.
core.v1.PodSpec.hostAliases More lines of /etc/hosts.
core.v1.PodSpec.hostIPC Whether the pod shares memory and queues with its node.
core.v1.PodSpec.hostNetwork Whether the pod uses the network of its node.
core.v1.PodSpec.hostPID Whether the pod sees the processes of its node.
core.v1.PodSpec.hostUsers Whether users of the pod are users of its node.
core.v1.PodSpec.hostname The pod's hostname.
core.v1.PodSpec.hostnameOverride Overrides the hostname without affecting DNS.
core.v1.PodSpec.imagePullSecrets Credentials for private registries.
core.v1.PodSpec.initContainers Programs that run one after another before the others start.
core.v1.PodSpec.nodeName The node that runs the pod; the scheduler chooses one unless set.
core.v1.PodSpec.nodeSelector Labels that the node must have.
core.v1.PodSpec.os The operating system that the pod is made for.
core.v1.PodSpec.overhead What running the pod costs besides its containers.
core.v1.PodSpec.preemptionPolicy Whether less important pods may be ended for this one.
core.v1.PodSpec.priority How important the pod is; set by its priority class.
core.v1.PodSpec.priorityClassName The name of the pod's priority class.
core.v1.PodSpec.readinessGates Conditions that must hold before the pod counts as ready.
core.v1.PodSpec.resourceClaims Devices that the pod claims.
core.v1.PodSpec.resources CPU and memory of the pod as a whole.
core.v1.PodSpec.restartPolicy Whether containers are started again when they end.
core.v1.PodSpec.runtimeClassName How containers are run.
core.v1.PodSpec.schedulerName The scheduler that chooses the node.
core.v1.PodSpec.schedulingGates The pod is not scheduled until all gates are removed.
core.v1.PodSpec.schedulingGroup The group of pods that is scheduled together.
core.v1.PodSpec.securityContext Users, groups and privileges of all containers.
core.v1.PodSpec.serviceAccount The old name of serviceAccountName.
core.v1.PodSpec.serviceAccountName The pod's identity towards the API.
core.v1.PodSpec.setHostnameAsFQDN Whether the pod's host name is its whole name in DNS.
core.v1.PodSpec.shareProcessNamespace Whether containers see each other's processes.
core.v1.PodSpec.subdomain The headless Service under which the pod has a DNS name.
core.v1.PodSpec.terminationGracePeriodSeconds How long programs have to end before they are killed.
core.v1.PodSpec.tolerations The node taints that the pod tolerates.
core.v1.PodSpec.topologySpreadConstraints How identical pods are spread over nodes and zones.
core.v1.PodSpec.volumes Storage that containers can mount.
core.v1.PodStatus.containerStatuses The status of each container.
core.v1.PodStatus.hostIP The address of the pod's node.
core.v1.PodStatus.phase Pending, Running, Succeeded, Failed or Unknown.
core.v1.PodStatus.podIP The address of the pod.
core.v1.PodStatus.podIPs The addresses of the pod, at most one of each family.
core.v1.PodStatus.qosClass Guaranteed, Burstable or BestEffort.
core.v1.PodStatus.startTime When the node took the pod on.
core.v1.PodTemplate A template for pods.
core.v1.Probe.failureThreshold Consecutive failures after which the probe fails.
core.v1.Probe.initialDelaySeconds How long after the start the first check comes.
core.v1.Probe.periodSeconds How long after one check the next comes.
core.v1.Probe.successThreshold Consecutive successes after which the probe passes.
core.v1.Probe.timeoutSeconds How long a check may take.
core.v1.ProjectedVolumeSource.sources Secrets, ConfigMaps, tokens and fields that become files.
core.v1.ReplicationController Keeps a number of identical pods running; Deployments replace it.
core.v1.ResourceQuota Bounds what a namespace may use in all.
core.v1.ResourceQuotaSpec.hard How much there may be of each resource.
core.v1.ResourceQuotaSpec.scopeSelector Which objects count.
core.v1.ResourceQuotaSpec.scopes Which objects count, by name.
core.v1.ResourceRequirements.claims Devices of the pod that the container uses.
core.v1.ResourceRequirements.limits The most that may be used.
core.v1.ResourceRequirements.requests The amounts reserved on the node.
core.v1.Secret Sensitive data, encrypted at rest.
core.v1.Secret.data The secrets, in base64 by their keys.
core.v1.Secret.stringData Secrets as plain text, which are stored in data.
core.v1.Secret.type What the secret is for.
core.v1.SecurityContext.allowPrivilegeEscalation Whether programs can gain more privileges than the first one has.
core.v1.SecurityContext.capabilities Linux capabilities to add or drop.
core.v1.SecurityContext.privileged Gives the container root privileges on the node.
core.v1.SecurityContext.procMount Whether all of /proc is seen.
core.v1.SecurityContext.readOnlyRootFilesystem Whether the files of the image cannot be changed.
core.v1.Service One name and address for a set of pods.
core.v1.ServiceAccount An identity for pods.
core.v1.ServicePort.appProtocol The application protocol, as a hint.
core.v1.ServicePort.nodePort The port of every node that leads to the service.
core.v1.ServicePort.port The port of the service.
core.v1.ServicePort.targetPort The port of the pods, by number or name; that of the service unless set.
core.v1.ServiceSpec.allocateLoadBalancerNodePorts Whether a load balancer's service gets ports of nodes.
core.v1.ServiceSpec.clusterIP The address within the cluster; None for a service without one.
core.v1.ServiceSpec.clusterIPs The addresses within the cluster, at most one of each family.
core.v1.ServiceSpec.externalIPs More addresses at which nodes answer for the service.
core.v1.ServiceSpec.externalName The name in DNS that the service stands for.
core.v1.ServiceSpec.externalTrafficPolicy Whether connections from outside stay on the node that they come to.
core.v1.ServiceSpec.healthCheckNodePort The port at which nodes say whether they have pods of the service.
core.v1.ServiceSpec.internalTrafficPolicy Whether connections of pods stay on their node.
core.v1.ServiceSpec.ipFamilies IPv4, IPv6 or both.
core.v1.ServiceSpec.ipFamilyPolicy Whether the service has addresses of one family or of both.
core.v1.ServiceSpec.loadBalancerClass The load balancer implementation.
core.v1.ServiceSpec.loadBalancerIP The address that the load balancer is asked to have.
core.v1.ServiceSpec.loadBalancerSourceRanges Networks that may use the load balancer.
core.v1.ServiceSpec.ports The ports of the service and those of the pods behind them.
core.v1.ServiceSpec.publishNotReadyAddresses Whether pods count before they are ready.
core.v1.ServiceSpec.selector Labels of the pods behind the service.
core.v1.ServiceSpec.sessionAffinity ClientIP sends a client to the same pod each time.
core.v1.ServiceSpec.sessionAffinityConfig How long a client is remembered.
core.v1.ServiceSpec.trafficDistribution Which pods are preferred, such as those nearby.
core.v1.ServiceSpec.type ClusterIP, NodePort, LoadBalancer or ExternalName.
core.v1.ServiceStatus.loadBalancer Where the load balancer is reached.
core.v1.Toleration.effect The effect of the taint; any unless set.
core.v1.Toleration.key The key of the taint; any unless set.
core.v1.Toleration.operator Whether the value must be equal, or the key is enough.
core.v1.Toleration.tolerationSeconds How long the pod stays on a node that gets the taint.
core.v1.Toleration.value The value of the taint.
core.v1.TopologySpreadConstraint.matchLabelKeys Labels of the pod that others must share to count.
core.v1.TopologySpreadConstraint.maxSkew How far the numbers of pods may differ.
core.v1.TopologySpreadConstraint.minDomains The minimum number of topology domains.
core.v1.TopologySpreadConstraint.nodeAffinityPolicy Whether nodes count that the pod cannot use.
core.v1.TopologySpreadConstraint.nodeTaintsPolicy Whether nodes count whose taints the pod does not tolerate.
core.v1.TopologySpreadConstraint.topologyKey The label of nodes that names the place, such as a zone.
core.v1.TopologySpreadConstraint.whenUnsatisfiable Whether the pod waits or is placed anyway.
core.v1.VolumeMount.mountPath Where the container finds the volume.
core.v1.VolumeMount.mountPropagation Whether mounts made later are seen on the other side.
core.v1.VolumeMount.recursiveReadOnly Whether mounts below are read-only too.
core.v1.VolumeMount.subPath The part of the volume that is mounted.
core.v1.VolumeMount.subPathExpr The part of the volume that is mounted, with variables as $(NAME).
core.v1.VolumeSource.awsElasticBlockStore A disk of AWS; a CSI driver replaces it.
core.v1.VolumeSource.configMap Files from a ConfigMap.
core.v1.VolumeSource.csi Storage of a driver that lives as long as the pod.
core.v1.VolumeSource.downwardAPI Files that hold fields of the pod.
core.v1.VolumeSource.emptyDir A directory that is empty at first and is deleted with the pod.
core.v1.VolumeSource.ephemeral A claim that is made for the pod and is deleted with it.
core.v1.VolumeSource.hostPath A file or directory of the node.
core.v1.VolumeSource.image The files of an image.
core.v1.VolumeSource.iscsi A disk that is reached over iSCSI.
core.v1.VolumeSource.nfs A directory of an NFS server.
core.v1.VolumeSource.persistentVolumeClaim Storage that outlives the pod.
core.v1.VolumeSource.projected Files from several sources in one directory.
core.v1.VolumeSource.secret Files from a Secret.
discovery.v1.EndpointSlice Some of the addresses behind a service.
events.v1.Event Something that happened to an object.
flowcontrol.v1.FlowSchema Assigns requests to a priority level.
flowcontrol.v1.PriorityLevelConfiguration A share of the server's concurrency.
meta.v1.LabelSelector Selects objects by their labels; an empty one selects all.
meta.v1.LabelSelectorRequirement.operator In, NotIn, Exists or DoesNotExist.
meta.v1.LabelSelectorRequirement.values Values that the label must have, or must not.
meta.v1.ObjectMeta Metadata common to all objects.
meta.v1.ObjectMeta.annotations Arbitrary metadata that selectors ignore.
meta.v1.ObjectMeta.creationTimestamp CreationTimestamp is a timestamp that the server sets when it creates the object.
meta.v1.ObjectMeta.deletionTimestamp When the object's deletion is due; set by the server.
meta.v1.ObjectMeta.finalizers Deletion waits until this list is empty.
meta.v1.ObjectMeta.generateName The beginning of a name that the server completes.
meta.v1.ObjectMeta.generation Increases with each change of the spec.
meta.v1.ObjectMeta.labels Keys and values by which the object can be selected.
meta.v1.ObjectMeta.managedFields Who last set which field.
meta.v1.ObjectMeta.name Unique per kind and namespace.
meta.v1.ObjectMeta.namespace The namespace of the object.
meta.v1.ObjectMeta.ownerReferences The object is garbage-collected when all its owners are deleted.
meta.v1.ObjectMeta.resourceVersion Changes with each write; an update that names an old one is refused.
meta.v1.ObjectMeta.uid Unique across time, unlike the name.
networking.v1.HTTPIngressPath.backend Where requests go.
networking.v1.HTTPIngressPath.path The path of requests, from its beginning.
networking.v1.HTTPIngressPath.pathType Exact, Prefix or ImplementationSpecific.
networking.v1.IPAddress An allocated IP address.
networking.v1.IPBlock.cidr The network, such as 192.168.1.0/24.
networking.v1.IPBlock.except Parts of the network that do not count.
networking.v1.Ingress Routes requests from outside to services by host and path.
networking.v1.IngressBackend.resource An object other than a service.
networking.v1.IngressBackend.service The service and its port.
networking.v1.IngressClass Identifies an ingress controller.
networking.v1.IngressRule.host The host name of requests; any unless set.
networking.v1.IngressSpec.defaultBackend Where requests go that no rule names.
networking.v1.IngressSpec.ingressClassName The IngressClass that implements it.
networking.v1.IngressSpec.rules Which requests go to which service.
networking.v1.IngressSpec.tls Certificates, by host names.
networking.v1.IngressTLS.hosts The names in the certificate.
networking.v1.IngressTLS.secretName The secret that holds the certificate and its key.
networking.v1.NetworkPolicy Restricts the connections of pods.
networking.v1.NetworkPolicyEgressRule.to Allowed destinations; all if empty.
networking.v1.NetworkPolicyIngressRule.from Allowed sources; all if empty.
networking.v1.NetworkPolicyPeer.ipBlock A range of IP addresses.
networking.v1.NetworkPolicyPort.endPort The last port of a range.
networking.v1.NetworkPolicySpec.egress Connections that the pods may make.
networking.v1.NetworkPolicySpec.ingress Connections that the pods may get.
networking.v1.NetworkPolicySpec.podSelector The pods that the policy applies to; all unless set.
networking.v1.NetworkPolicySpec.policyTypes Whether the policy applies to connections in, out or both.
networking.v1.ServiceCIDR Addresses that services can get.
node.v1.RuntimeClass A way to run containers.
policy.v1.Eviction Deletes a pod if its disruption budget allows.
policy.v1.PodDisruptionBudget Says how many pods may be missing at once for maintenance.
policy.v1.PodDisruptionBudgetSpec.maxUnavailable How many pods may be missing, as a number or a percentage.
policy.v1.PodDisruptionBudgetSpec.minAvailable How many pods must be left, as a number or a percentage.
policy.v1.PodDisruptionBudgetSpec.unhealthyPodEvictionPolicy Whether unready pods can always be evicted.
rbac.v1.ClusterRole Permissions that can be given in one namespace or everywhere.
rbac.v1.ClusterRoleBinding Grants a ClusterRole in all namespaces.
rbac.v1.PolicyRule.apiGroups API groups; the empty string is the core group.
rbac.v1.PolicyRule.nonResourceURLs Non-resource paths, such as /healthz.
rbac.v1.PolicyRule.resourceNames The only objects that the rule applies to.
rbac.v1.PolicyRule.resources What may be used, such as pods or pods/log.
rbac.v1.PolicyRule.verbs What may be done, such as get, list and watch.
rbac.v1.Role Permissions within a namespace.
rbac.v1.RoleBinding Grants a role within a namespace.
resource.v1.DeviceClass A kind of device that pods can claim.
resource.v1.ResourceClaim Requests devices.
resource.v1.ResourceClaimTemplate A template for claims of pods.
resource.v1.ResourceSlice Devices of a node.
scheduling.v1.PriorityClass Names a pod priority.
storage.v1.CSIDriver What a storage driver can do.
storage.v1.CSINode The storage drivers of a node.
storage.v1.CSIStorageCapacity How much storage is left somewhere.
storage.v1.StorageClass A kind of storage that claims can ask for.
storage.v1.VolumeAttachment Attaches a volume to a node.
storage.v1.VolumeAttributesClass Qualities of storage that can be changed.
*.apiVersion The group and version of the object's schema.
*.appArmorProfile The AppArmor profile of the programs.
*.conditions Observations of the current state, by type.
*.configMapKeyRef A key of a ConfigMap.
*.configMapRef A ConfigMap, whose keys are names of variables.
*.defaultMode The default file mode.
*.exec Runs a command in the container.
*.grpc Requests the health of a gRPC service.
*.httpGet Sends a request, which has to be answered with a status from 200 to 399.
*.items The keys that become files, and their paths; all unless set.
*.key The key.
*.kind The kind of the object.
*.labelSelector Selects objects by their labels.
*.message A human-readable explanation.
*.metadata Name, labels and other standard metadata.
*.minReadySeconds How long a new pod has to be ready before it counts as available.
*.name The name.
*.namespace The namespace.
*.namespaceSelector Selects namespaces by their labels.
*.observedGeneration The generation that this status belongs to.
*.optional Whether it may be missing.
*.path The path.
*.podSelector Selects pods by their labels.
*.port The port, by number or name.
*.ports The ports; all unless set.
*.protocol TCP, UDP or SCTP.
*.readOnly Whether nothing can be written there.
*.reason A machine-readable reason.
*.replicas The number of replicas.
*.revisionHistoryLimit The number of old revisions kept for rollback.
*.runAsGroup The group of the programs, by number.
*.runAsNonRoot Whether the container is refused when it would run as root.
*.runAsUser The user of the programs, by number.
*.seLinuxOptions The SELinux label of the programs.
*.seccompProfile The system call filter.
*.secretKeyRef A key of a Secret.
*.secretName The name of the Secret.
*.secretRef A Secret, whose keys are names of variables.
*.selector Selects the managed objects by label.
*.spec The desired state.
*.status The observed state; set by the system.
*.suspend Whether nothing new is started for now.
*.tcpSocket Opens a connection.
*.template The template for new pods.
*.updateStrategy How old pods are replaced by new ones.
*.windowsOptions Settings for containers on Windows.
`;
