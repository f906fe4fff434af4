/** The types of core/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const coreV1: string = String.raw`
AWSElasticBlockStoreVolumeSource
 volumeID 1 string required
 fsType 2 string
 partition 3 int32
 readOnly 4 bool
Affinity
 nodeAffinity 1 *NodeAffinity
 podAffinity 2 *PodAffinity
 podAntiAffinity 3 *PodAntiAffinity
AppArmorProfile
 type 1 AppArmorProfileType required
 localhostProfile 2 *string
AppArmorProfileType = Localhost|RuntimeDefault|Unconfined
AttachedVolume
 name 1 string required
 devicePath 2 string required
AvoidPods
 preferAvoidPods 1 []PreferAvoidPodsEntry atomic
AzureDataDiskCachingMode = None|ReadOnly|ReadWrite
AzureDataDiskKind = Dedicated|Managed|Shared
AzureDiskVolumeSource
 diskName 1 string required
 diskURI 2 string required
 cachingMode 3 *AzureDataDiskCachingMode
 fsType 4 *string default="ext4"
 readOnly 5 *bool default=false
 kind 6 *AzureDataDiskKind
AzureFilePersistentVolumeSource
 secretName 1 string required
 shareName 2 string required
 readOnly 3 bool
 secretNamespace 4 *string always
AzureFileVolumeSource
 secretName 1 string required
 shareName 2 string required
 readOnly 3 bool
Binding object
 metadata 1 meta.v1.ObjectMeta always
 target 2 ObjectReference required
CSIPersistentVolumeSource
 driver 1 string required
 volumeHandle 2 string required
 readOnly 3 bool
 fsType 4 string
 volumeAttributes 5 {}string
 controllerPublishSecretRef 6 *SecretReference
 nodeStageSecretRef 7 *SecretReference
 nodePublishSecretRef 8 *SecretReference
 controllerExpandSecretRef 9 *SecretReference
 nodeExpandSecretRef 10 *SecretReference
CSIVolumeSource
 driver 1 string required
 readOnly 2 *bool
 fsType 3 *string
 volumeAttributes 4 {}string
 nodePublishSecretRef 5 *LocalObjectReference
Capabilities
 add 1 []string atomic
 drop 2 []string atomic
CephFSPersistentVolumeSource
 monitors 1 []string required atomic
 path 2 string
 user 3 string
 secretFile 4 string
 secretRef 5 *SecretReference
 readOnly 6 bool
CephFSVolumeSource
 monitors 1 []string required atomic
 path 2 string
 user 3 string
 secretFile 4 string
 secretRef 5 *LocalObjectReference
 readOnly 6 bool
CgroupMountMode = ReadOnly|ReadWrite
CgroupOptions
 mountMode 1 *CgroupMountMode
CinderPersistentVolumeSource
 volumeID 1 string required
 fsType 2 string
 readOnly 3 bool
 secretRef 4 *SecretReference
CinderVolumeSource
 volumeID 1 string required
 fsType 2 string
 readOnly 3 bool
 secretRef 4 *LocalObjectReference
ClaimResourceStatus = ControllerResizeInProgress|ControllerResizeInfeasible|NodeResizeInProgress|NodeResizeInfeasible|NodeResizePending
ClientIPConfig
 timeoutSeconds 1 *int32
ClusterTrustBundleProjection
 name 1 *string
 signerName 2 *string
 labelSelector 3 *meta.v1.LabelSelector
 optional 5 *bool
 path 4 string required
 user 6 *int64
ComponentCondition
 type 1 string required
 status 2 string required
 message 3 string
 error 4 string
ComponentStatus object
 metadata 1 meta.v1.ObjectMeta always
 conditions 2 []ComponentCondition map(type) merge(type)
ComponentStatusList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ComponentStatus required
ConfigMap object
 metadata 1 meta.v1.ObjectMeta always
 immutable 4 *bool
 data 2 {}string
 binaryData 3 {}bytes
ConfigMapEnvSource
 ~ 1 LocalObjectReference
 optional 2 *bool
ConfigMapKeySelector atomic
 ~ 1 LocalObjectReference
 key 2 string required
 optional 3 *bool
ConfigMapList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ConfigMap required
ConfigMapNodeConfigSource
 namespace 1 string required
 name 2 string required
 uid 3 string
 resourceVersion 4 string
 kubeletConfigKey 5 string required
ConfigMapProjection
 ~ 1 LocalObjectReference
 items 2 []KeyToPath atomic
 optional 4 *bool
ConfigMapVolumeSource
 ~ 1 LocalObjectReference
 items 2 []KeyToPath atomic
 defaultMode 3 *int32
 optional 4 *bool
 defaultUser 5 *int64
Container
 name 1 string required
 image 2 string
 command 3 []string atomic
 args 4 []string atomic
 workingDir 5 string
 ports 6 []ContainerPort map(containerPort,protocol) merge(containerPort)
 envFrom 19 []EnvFromSource atomic
 env 7 []EnvVar map(name) merge(name)
 resources 8 ResourceRequirements always
 resizePolicy 23 []ContainerResizePolicy atomic
 restartPolicy 24 *string
 restartPolicyRules 25 []ContainerRestartRule atomic
 volumeMounts 9 []VolumeMount map(mountPath) merge(mountPath)
 volumeDevices 21 []VolumeDevice map(devicePath) merge(devicePath)
 livenessProbe 10 *Probe
 readinessProbe 11 *Probe
 startupProbe 22 *Probe
 lifecycle 12 *Lifecycle
 terminationMessagePath 13 string
 terminationMessagePolicy 20 TerminationMessagePolicy
 imagePullPolicy 14 PullPolicy
 securityContext 15 *SecurityContext
 hostCgroupNamespace 26 *bool
 stdin 16 bool
 stdinOnce 17 bool
 tty 18 bool
ContainerExtendedResourceRequest
 containerName 1 string required
 resourceName 2 string required
 requestName 3 string required
ContainerImage
 names 1 []string always atomic
 sizeBytes 2 int64
ContainerPort
 name 1 string
 hostPort 2 int32
 containerPort 3 int32 required
 protocol 4 Protocol default="TCP"
 hostIP 5 string
ContainerResizePolicy
 resourceName 1 string required
 restartPolicy 2 string required
ContainerRestartRule
 action 1 string
 exitCodes 2 *ContainerRestartRuleOnExitCodes
ContainerRestartRuleOnExitCodes
 operator 1 string
 values 2 []int32 set
ContainerState
 waiting 1 *ContainerStateWaiting
 running 2 *ContainerStateRunning
 terminated 3 *ContainerStateTerminated
ContainerStateRunning
 startedAt 1 Time always
ContainerStateTerminated
 exitCode 1 int32 required
 signal 2 int32
 reason 3 string
 message 4 string
 startedAt 5 Time always
 finishedAt 6 Time always
 containerID 7 string
ContainerStateWaiting
 reason 1 string
 message 2 string
ContainerStatus
 name 1 string required
 state 2 ContainerState always
 lastState 3 ContainerState always
 ready 4 bool required
 restartCount 5 int32 required
 image 6 string required
 imageID 7 string required
 containerID 8 string
 started 9 *bool
 allocatedResources 10 {}Quantity
 resources 11 *ResourceRequirements
 volumeMounts 12 []VolumeMountStatus map(mountPath) merge(mountPath)
 user 13 *ContainerUser
 allocatedResourcesStatus 14 []ResourceStatus map(name) merge(name)
 stopSignal 15 *Signal
ContainerUser
 linux 1 *LinuxContainerUser
DNSPolicy = ClusterFirst|ClusterFirstWithHostNet|Default|None
DaemonEndpoint
 Port 1 int32 required
DownwardAPIProjection
 items 1 []DownwardAPIVolumeFile atomic
DownwardAPIVolumeFile
 path 1 string required
 fieldRef 2 *ObjectFieldSelector
 resourceFieldRef 3 *ResourceFieldSelector
 mode 4 *int32
 user 5 *int64
DownwardAPIVolumeSource
 items 1 []DownwardAPIVolumeFile atomic
 defaultMode 2 *int32
 defaultUser 3 *int64
EmptyDirVolumeSource
 medium 1 string
 sizeLimit 2 *Quantity
 mode 3 *int32
EndpointAddress atomic
 ip 1 string required
 hostname 3 string
 nodeName 4 *string
 targetRef 2 *ObjectReference
EndpointPort atomic
 name 1 string
 port 2 int32 required
 protocol 3 Protocol
 appProtocol 4 *string
EndpointSubset
 addresses 1 []EndpointAddress atomic
 notReadyAddresses 2 []EndpointAddress atomic
 ports 3 []EndpointPort atomic
Endpoints object
 metadata 1 meta.v1.ObjectMeta always
 subsets 2 []EndpointSubset atomic
EndpointsList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Endpoints required
EnvFromSource
 prefix 1 string
 configMapRef 2 *ConfigMapEnvSource
 secretRef 3 *SecretEnvSource
EnvVar
 name 1 string required
 value 2 string
 valueFrom 3 *EnvVarSource
EnvVarSource
 fieldRef 1 *ObjectFieldSelector
 resourceFieldRef 2 *ResourceFieldSelector
 configMapKeyRef 3 *ConfigMapKeySelector
 secretKeyRef 4 *SecretKeySelector
 fileKeyRef 5 *FileKeySelector
EphemeralContainer
 ~ 1 EphemeralContainerCommon
 targetContainerName 2 string
EphemeralContainerCommon
 name 1 string required
 image 2 string
 command 3 []string atomic
 args 4 []string atomic
 workingDir 5 string
 ports 6 []ContainerPort map(containerPort,protocol) merge(containerPort)
 envFrom 19 []EnvFromSource atomic
 env 7 []EnvVar map(name) merge(name)
 resources 8 ResourceRequirements always
 resizePolicy 23 []ContainerResizePolicy atomic
 restartPolicy 24 *string
 restartPolicyRules 25 []ContainerRestartRule atomic
 volumeMounts 9 []VolumeMount map(mountPath) merge(mountPath)
 volumeDevices 21 []VolumeDevice map(devicePath) merge(devicePath)
 livenessProbe 10 *Probe
 readinessProbe 11 *Probe
 startupProbe 22 *Probe
 lifecycle 12 *Lifecycle
 terminationMessagePath 13 string
 terminationMessagePolicy 20 TerminationMessagePolicy
 imagePullPolicy 14 PullPolicy
 securityContext 15 *SecurityContext
 hostCgroupNamespace 26 *bool
 stdin 16 bool
 stdinOnce 17 bool
 tty 18 bool
EphemeralVolumeSource
 volumeClaimTemplate 1 *PersistentVolumeClaimTemplate
Event object
 metadata 1 meta.v1.ObjectMeta required
 involvedObject 2 ObjectReference required
 reason 3 string
 message 4 string
 source 5 EventSource always
 firstTimestamp 6 Time always
 lastTimestamp 7 Time always
 count 8 int32
 type 9 string
 eventTime 10 MicroTime always
 series 11 *EventSeries
 action 12 string
 related 13 *ObjectReference
 reportingComponent 14 string always
 reportingInstance 15 string always
EventList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Event required
EventSeries atomic
 count 1 int32
 lastObservedTime 2 MicroTime always
EventSource
 component 1 string
 host 2 string
EvictionResponder atomic
 name 1 string required
 priority 2 *int32 required
ExecAction
 command 1 []string atomic
ExtraNodeAllocatableResource
 containerName 1 string required
 requests 2 {}Quantity
 limits 3 {}Quantity
FCVolumeSource
 targetWWNs 1 []string atomic
 lun 2 *int32
 fsType 3 string
 readOnly 4 bool
 wwids 5 []string atomic
FileKeySelector atomic
 volumeName 1 string required
 path 2 string required
 key 3 string required
 optional 4 *bool default=false
FlexPersistentVolumeSource
 driver 1 string required
 fsType 2 string
 secretRef 3 *SecretReference
 readOnly 4 bool
 options 5 {}string
FlexVolumeSource
 driver 1 string required
 fsType 2 string
 secretRef 3 *LocalObjectReference
 readOnly 4 bool
 options 5 {}string
FlockerVolumeSource
 datasetName 1 string
 datasetUUID 2 string
GCEPersistentDiskVolumeSource
 pdName 1 string required
 fsType 2 string
 partition 3 int32
 readOnly 4 bool
GRPCAction
 port 1 int32 required
 service 2 *string always default=""
 mode 3 *GRPCProbeMode
GRPCProbeMode = Plaintext|TLS
GitRepoVolumeSource
 repository 1 string required
 revision 2 string
 directory 3 string
GlusterfsPersistentVolumeSource
 endpoints 1 string required
 path 2 string required
 readOnly 3 bool
 endpointsNamespace 4 *string
GlusterfsVolumeSource
 endpoints 1 string required
 path 2 string required
 readOnly 3 bool
HTTPGetAction
 path 1 string
 port 2 IntOrString required
 host 3 string
 scheme 4 URIScheme
 httpHeaders 5 []HTTPHeader atomic
 protocol 6 *HTTPProtocol
HTTPHeader
 name 1 string required
 value 2 string required
HTTPProtocol = HTTP1|HTTP2
HostAlias
 ip 1 string required
 hostnames 2 []string atomic
HostIP
 ip 1 string required
HostPathType = |BlockDevice|CharDevice|Directory|DirectoryOrCreate|File|FileOrCreate|Socket
HostPathVolumeSource
 path 1 string required
 type 2 *HostPathType
IPFamily = |IPv4|IPv6
IPFamilyPolicy = PreferDualStack|RequireDualStack|SingleStack
ISCSIPersistentVolumeSource
 targetPortal 1 string required
 iqn 2 string required
 lun 3 int32 always
 iscsiInterface 4 string default="default"
 fsType 5 string
 readOnly 6 bool
 portals 7 []string atomic
 chapAuthDiscovery 8 bool
 chapAuthSession 11 bool
 secretRef 10 *SecretReference
 initiatorName 12 *string
ISCSIVolumeSource
 targetPortal 1 string required
 iqn 2 string required
 lun 3 int32 always
 iscsiInterface 4 string default="default"
 fsType 5 string
 readOnly 6 bool
 portals 7 []string atomic
 chapAuthDiscovery 8 bool
 chapAuthSession 11 bool
 secretRef 10 *LocalObjectReference
 initiatorName 12 *string
ImageVolumeSource
 reference 1 string
 pullPolicy 2 PullPolicy
ImageVolumeStatus
 imageRef 1 string
KeyToPath
 key 1 string required
 path 2 string required
 mode 3 *int32
 user 4 *int64
Lifecycle
 postStart 1 *LifecycleHandler
 preStop 2 *LifecycleHandler
 stopSignal 3 *Signal
LifecycleHandler
 exec 1 *ExecAction
 httpGet 2 *HTTPGetAction
 tcpSocket 3 *TCPSocketAction
 sleep 4 *SleepAction
LimitRange object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 LimitRangeSpec always
LimitRangeItem
 type 1 string required
 max 2 {}Quantity
 min 3 {}Quantity
 default 4 {}Quantity
 defaultRequest 5 {}Quantity
 maxLimitRequestRatio 6 {}Quantity
LimitRangeList object
 metadata 1 meta.v1.ListMeta always
 items 2 []LimitRange required
LimitRangeSpec
 limits 1 []LimitRangeItem required atomic
LinuxContainerUser
 uid 1 int64 required
 gid 2 int64 required
 supplementalGroups 3 []int64 atomic
LoadBalancerIngress
 ip 1 string
 hostname 2 string
 ipMode 3 *string
 ports 4 []PortStatus atomic
LoadBalancerStatus
 ingress 1 []LoadBalancerIngress atomic
LocalObjectReference atomic
 name 1 string default=""
LocalVolumeSource
 path 1 string required
 fsType 2 *string
ModifyVolumeStatus
 targetVolumeAttributesClassName 1 string
 status 2 PersistentVolumeClaimModifyVolumeStatus always
MountPropagationMode = Bidirectional|HostToContainer|None
NFSVolumeSource
 server 1 string required
 path 2 string required
 readOnly 3 bool
Namespace object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 NamespaceSpec always
 status 3 NamespaceStatus always
NamespaceCondition
 type 1 string required
 status 2 string required
 lastTransitionTime 4 Time always
 reason 5 string
 message 6 string
NamespaceList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Namespace required
NamespacePhase = Active|Terminating
NamespaceSpec
 finalizers 1 []string atomic
NamespaceStatus
 phase 1 NamespacePhase
 conditions 2 []NamespaceCondition map(type) merge(type)
Node object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 NodeSpec always
 status 3 NodeStatus always
NodeAddress
 type 1 string required
 address 2 string required
NodeAffinity
 requiredDuringSchedulingIgnoredDuringExecution 1 *NodeSelector
 preferredDuringSchedulingIgnoredDuringExecution 2 []PreferredSchedulingTerm atomic
NodeCondition
 type 1 string required
 status 2 string required
 lastHeartbeatTime 3 Time always
 lastTransitionTime 4 Time always
 reason 5 string
 message 6 string
NodeConfigSource
 configMap 2 *ConfigMapNodeConfigSource
NodeConfigStatus
 assigned 1 *NodeConfigSource
 active 2 *NodeConfigSource
 lastKnownGood 3 *NodeConfigSource
 error 4 string
NodeDaemonEndpoints
 kubeletEndpoint 1 DaemonEndpoint always
NodeFeatures
 supplementalGroupsPolicy 1 *bool
NodeInclusionPolicy = Honor|Ignore
NodeList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Node required
NodePhase = Pending|Running|Terminated
NodePodPreemptionPolicy
 disableResizePreemption 1 []string set
NodeProxyOptions object
 path 1 string
NodeRuntimeHandler
 name 1 string always
 features 2 *NodeRuntimeHandlerFeatures
NodeRuntimeHandlerFeatures
 recursiveReadOnlyMounts 1 *bool
 userNamespaces 2 *bool
 cgroupNamespaces 3 *bool
NodeSelector atomic
 nodeSelectorTerms 1 []NodeSelectorTerm required atomic
NodeSelectorOperator = DoesNotExist|Exists|Gt|In|Lt|NotIn
NodeSelectorRequirement
 key 1 string required
 operator 2 NodeSelectorOperator required
 values 3 []string atomic
NodeSelectorTerm atomic
 matchExpressions 1 []NodeSelectorRequirement atomic
 matchFields 2 []NodeSelectorRequirement atomic
NodeSpec
 podCIDR 1 string
 podCIDRs 7 []string set merge()
 providerID 3 string
 unschedulable 4 bool
 taints 5 []Taint atomic
 configSource 6 *NodeConfigSource
 externalID 2 string
 podPreemptionPolicy 8 *NodePodPreemptionPolicy
NodeStatus
 capacity 1 {}Quantity
 allocatable 2 {}Quantity
 phase 3 NodePhase
 conditions 4 []NodeCondition map(type) merge(type)
 addresses 5 []NodeAddress map(type) merge(type)
 daemonEndpoints 6 NodeDaemonEndpoints always
 nodeInfo 7 NodeSystemInfo always
 images 8 []ContainerImage atomic
 volumesInUse 9 []string atomic
 volumesAttached 10 []AttachedVolume atomic
 config 11 *NodeConfigStatus
 runtimeHandlers 12 []NodeRuntimeHandler atomic
 features 13 *NodeFeatures
 declaredFeatures 14 []string atomic
NodeSwapStatus
 capacity 1 *int64
NodeSystemInfo
 machineID 1 string required
 systemUUID 2 string required
 bootID 3 string required
 kernelVersion 4 string required
 osImage 5 string required
 containerRuntimeVersion 6 string required
 kubeletVersion 7 string required
 kubeProxyVersion 8 string required
 operatingSystem 9 string required
 architecture 10 string required
 swap 11 *NodeSwapStatus
 runningInUserNamespace 12 *bool
ObjectFieldSelector atomic
 apiVersion 1 string
 fieldPath 2 string required
ObjectReference atomic
 kind 1 string
 namespace 2 string
 name 3 string
 uid 4 string
 apiVersion 5 string
 resourceVersion 6 string
 fieldPath 7 string
PersistentVolume object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 PersistentVolumeSpec always
 status 3 PersistentVolumeStatus always
PersistentVolumeAccessMode = ReadOnlyMany|ReadWriteMany|ReadWriteOnce|ReadWriteOncePod
PersistentVolumeClaim object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 PersistentVolumeClaimSpec always
 status 3 PersistentVolumeClaimStatus always
PersistentVolumeClaimCondition
 type 1 string required
 status 2 string required
 lastProbeTime 3 Time always
 lastTransitionTime 4 Time always
 reason 5 string
 message 6 string
PersistentVolumeClaimList object
 metadata 1 meta.v1.ListMeta always
 items 2 []PersistentVolumeClaim required
PersistentVolumeClaimModifyVolumeStatus = InProgress|Infeasible|Pending
PersistentVolumeClaimPhase = Bound|Lost|Pending
PersistentVolumeClaimSpec
 accessModes 1 []PersistentVolumeAccessMode atomic
 selector 4 *meta.v1.LabelSelector
 resources 2 VolumeResourceRequirements always
 volumeName 3 string
 storageClassName 5 *string
 volumeMode 6 *PersistentVolumeMode
 dataSource 7 *TypedLocalObjectReference
 dataSourceRef 8 *TypedObjectReference
 volumeAttributesClassName 9 *string
PersistentVolumeClaimStatus
 phase 1 PersistentVolumeClaimPhase
 accessModes 2 []PersistentVolumeAccessMode atomic
 capacity 3 {}Quantity
 conditions 4 []PersistentVolumeClaimCondition map(type) merge(type)
 allocatedResources 5 {}Quantity
 allocatedResourceStatuses 7 {}ClaimResourceStatus
 currentVolumeAttributesClassName 8 *string
 modifyVolumeStatus 9 *ModifyVolumeStatus
 healthStatus 10 *VolumeHealthStatus
PersistentVolumeClaimTemplate
 metadata 1 meta.v1.ObjectMeta always
 spec 2 PersistentVolumeClaimSpec required
PersistentVolumeClaimVolumeSource
 claimName 1 string required
 readOnly 2 bool
PersistentVolumeList object
 metadata 1 meta.v1.ListMeta always
 items 2 []PersistentVolume required
PersistentVolumeMode = Block|Filesystem
PersistentVolumePhase = Available|Bound|Failed|Pending|Released
PersistentVolumeReclaimPolicy = Delete|Recycle|Retain
PersistentVolumeSource
 gcePersistentDisk 1 *GCEPersistentDiskVolumeSource
 awsElasticBlockStore 2 *AWSElasticBlockStoreVolumeSource
 hostPath 3 *HostPathVolumeSource
 glusterfs 4 *GlusterfsPersistentVolumeSource
 nfs 5 *NFSVolumeSource
 rbd 6 *RBDPersistentVolumeSource
 iscsi 7 *ISCSIPersistentVolumeSource
 cinder 8 *CinderPersistentVolumeSource
 cephfs 9 *CephFSPersistentVolumeSource
 fc 10 *FCVolumeSource
 flocker 11 *FlockerVolumeSource
 flexVolume 12 *FlexPersistentVolumeSource
 azureFile 13 *AzureFilePersistentVolumeSource
 vsphereVolume 14 *VsphereVirtualDiskVolumeSource
 quobyte 15 *QuobyteVolumeSource
 azureDisk 16 *AzureDiskVolumeSource
 photonPersistentDisk 17 *PhotonPersistentDiskVolumeSource
 portworxVolume 18 *PortworxVolumeSource
 scaleIO 19 *ScaleIOPersistentVolumeSource
 local 20 *LocalVolumeSource
 storageos 21 *StorageOSPersistentVolumeSource
 csi 22 *CSIPersistentVolumeSource
PersistentVolumeSpec
 capacity 1 {}Quantity
 ~ 2 PersistentVolumeSource
 accessModes 3 []PersistentVolumeAccessMode atomic
 claimRef 4 *ObjectReference
 persistentVolumeReclaimPolicy 5 PersistentVolumeReclaimPolicy
 storageClassName 6 string
 mountOptions 7 []string atomic
 volumeMode 8 *PersistentVolumeMode
 nodeAffinity 9 *VolumeNodeAffinity
 volumeAttributesClassName 10 *string
PersistentVolumeStatus
 phase 1 PersistentVolumePhase
 message 2 string
 reason 3 string
 lastPhaseTransitionTime 4 *Time
PhotonPersistentDiskVolumeSource
 pdID 1 string required
 fsType 2 string
Pod object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 PodSpec always
 status 3 PodStatus always
PodAffinity
 requiredDuringSchedulingIgnoredDuringExecution 1 []PodAffinityTerm atomic
 preferredDuringSchedulingIgnoredDuringExecution 2 []WeightedPodAffinityTerm atomic
PodAffinityTerm
 labelSelector 1 *meta.v1.LabelSelector
 namespaces 2 []string atomic
 topologyKey 3 string required
 namespaceSelector 4 *meta.v1.LabelSelector
 matchLabelKeys 5 []string atomic
 mismatchLabelKeys 6 []string atomic
PodAntiAffinity
 requiredDuringSchedulingIgnoredDuringExecution 1 []PodAffinityTerm atomic
 preferredDuringSchedulingIgnoredDuringExecution 2 []WeightedPodAffinityTerm atomic
PodAttachOptions object
 stdin 1 bool
 stdout 2 bool
 stderr 3 bool
 tty 4 bool
 container 5 string
PodCertificateProjection
 signerName 1 string
 keyType 2 string
 maxExpirationSeconds 3 *int32
 credentialBundlePath 4 string
 keyPath 5 string
 certificateChainPath 6 string
 userAnnotations 7 {}string
 user 8 *int64
PodCondition
 type 1 string required
 observedGeneration 7 int64
 status 2 string required
 lastProbeTime 3 Time always
 lastTransitionTime 4 Time always
 reason 5 string
 message 6 string
PodDNSConfig
 nameservers 1 []string atomic
 searches 2 []string atomic
 options 3 []PodDNSConfigOption atomic
PodDNSConfigOption
 name 1 string
 value 2 *string
PodExecOptions object
 stdin 1 bool
 stdout 2 bool
 stderr 3 bool
 tty 4 bool
 container 5 string
 command 6 []string required atomic
PodExtendedResourceClaimStatus
 requestMappings 1 []ContainerExtendedResourceRequest required atomic
 resourceClaimName 2 string required
PodFSGroupChangePolicy = Always|OnRootMismatch
PodIP
 ip 1 string required
PodList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Pod required
PodLogOptions object
 container 1 string
 follow 2 bool
 previous 3 bool
 sinceSeconds 4 *int64
 sinceTime 5 *Time
 timestamps 6 bool
 tailLines 7 *int64
 limitBytes 8 *int64
 insecureSkipTLSVerifyBackend 9 bool
 stream 10 *string
PodNetwork = Default|Isolated
PodOS
 name 1 string required
PodPhase = Failed|Pending|Running|Succeeded|Unknown
PodPortForwardOptions object
 ports 1 []int32 atomic
PodProxyOptions object
 path 1 string
PodQOSClass = BestEffort|Burstable|Guaranteed
PodReadinessGate
 conditionType 1 string required
PodResourceClaim
 name 1 string required
 resourceClaimName 3 *string
 resourceClaimTemplateName 4 *string
PodResourceClaimStatus
 name 1 string required
 resourceClaimName 2 *string
PodSchedulingGate
 name 1 string required
PodSchedulingGroup
 podGroupName 1 *string
PodSecurityContext
 seLinuxOptions 1 *SELinuxOptions
 windowsOptions 8 *WindowsSecurityContextOptions
 runAsUser 2 *int64
 runAsGroup 6 *int64
 runAsNonRoot 3 *bool
 supplementalGroups 4 []int64 atomic
 supplementalGroupsPolicy 12 *SupplementalGroupsPolicy
 fsGroup 5 *int64
 sysctls 7 []Sysctl atomic
 fsGroupChangePolicy 9 *PodFSGroupChangePolicy
 seccompProfile 10 *SeccompProfile
 appArmorProfile 11 *AppArmorProfile
 seLinuxChangePolicy 13 *string
PodSignature
 podController 1 *meta.v1.OwnerReference
PodSpec
 volumes 1 []Volume map(name) merge(name) retainKeys
 initContainers 20 []Container map(name) merge(name)
 containers 2 []Container required map(name) merge(name)
 ephemeralContainers 34 []EphemeralContainer map(name) merge(name)
 restartPolicy 3 RestartPolicy
 terminationGracePeriodSeconds 4 *int64
 activeDeadlineSeconds 5 *int64
 dnsPolicy 6 DNSPolicy
 nodeSelector 7 {}string atomic
 serviceAccountName 8 string
 serviceAccount 9 string
 automountServiceAccountToken 21 *bool
 nodeName 10 string
 hostNetwork 11 bool
 hostPID 12 bool
 hostIPC 13 bool
 shareProcessNamespace 27 *bool
 securityContext 14 *PodSecurityContext
 imagePullSecrets 15 []LocalObjectReference map(name) merge(name)
 hostname 16 string
 subdomain 17 string
 affinity 18 *Affinity
 schedulerName 19 string
 tolerations 22 []Toleration atomic
 hostAliases 23 []HostAlias map(ip) merge(ip)
 priorityClassName 24 string
 priority 25 *int32
 dnsConfig 26 *PodDNSConfig
 readinessGates 28 []PodReadinessGate atomic
 runtimeClassName 29 *string
 enableServiceLinks 30 *bool
 preemptionPolicy 31 *PreemptionPolicy
 overhead 32 {}Quantity
 topologySpreadConstraints 33 []TopologySpreadConstraint map(topologyKey,whenUnsatisfiable) merge(topologyKey)
 setHostnameAsFQDN 35 *bool
 os 36 *PodOS
 hostUsers 37 *bool
 schedulingGates 38 []PodSchedulingGate map(name) merge(name)
 resourceClaims 39 []PodResourceClaim map(name) merge(name) retainKeys
 resources 40 *ResourceRequirements
 hostnameOverride 41 *string
 schedulingGroup 43 *PodSchedulingGroup
 evictionResponders 44 []EvictionResponder map(name) merge(name)
 podNetwork 45 *PodNetwork
PodStatus
 observedGeneration 17 int64
 phase 1 PodPhase
 conditions 2 []PodCondition map(type) merge(type)
 message 3 string
 reason 4 string
 nominatedNodeName 11 string
 hostIP 5 string
 hostIPs 16 []HostIP atomic merge(ip)
 podIP 6 string
 podIPs 12 []PodIP map(ip) merge(ip)
 startTime 7 *Time
 initContainerStatuses 10 []ContainerStatus atomic
 containerStatuses 8 []ContainerStatus atomic
 qosClass 9 PodQOSClass
 ephemeralContainerStatuses 13 []ContainerStatus atomic
 resize 14 string
 resourceClaimStatuses 15 []PodResourceClaimStatus map(name) merge(name) retainKeys
 extendedResourceClaimStatus 18 *PodExtendedResourceClaimStatus
 allocatedResources 19 {}Quantity
 resources 20 *ResourceRequirements
 extraNodeAllocatableResources 24 []ExtraNodeAllocatableResource map(containerName)
 volumeStatuses 23 []PodVolumeStatus map(name) merge(name)
 nodeAllocatableResourceClaimStatuses 21 []NodeAllocatableResourceClaimStatus atomic
PodTemplate object
 metadata 1 meta.v1.ObjectMeta always
 template 2 PodTemplateSpec always
PodTemplateList object
 metadata 1 meta.v1.ListMeta always
 items 2 []PodTemplate required
PodTemplateSpec
 metadata 1 meta.v1.ObjectMeta always
 spec 2 PodSpec always
PodVolumeHostPhase = HostMounted|Pending|Unmounting
PodVolumeStatus
 name 1 string required
 healthStatus 2 *VolumeHealthStatus
 hostPhase 3 PodVolumeHostPhase
PortStatus
 port 1 int32 required
 protocol 2 Protocol required
 error 3 *string
PortworxVolumeSource
 volumeID 1 string required
 fsType 2 string
 readOnly 3 bool
Preconditions
 uid 1 *string
PreemptionPolicy = Never|PreemptLowerPriority
PreferAvoidPodsEntry
 podSignature 1 PodSignature required
 evictionTime 2 Time always
 reason 3 string
 message 4 string
PreferredSchedulingTerm
 weight 1 int32 required
 preference 2 NodeSelectorTerm required
Probe
 ~ 1 ProbeHandler
 initialDelaySeconds 2 int32
 timeoutSeconds 3 int32
 periodSeconds 4 int32
 successThreshold 5 int32
 failureThreshold 6 int32
 terminationGracePeriodSeconds 7 *int64
ProbeHandler
 exec 1 *ExecAction
 httpGet 2 *HTTPGetAction
 tcpSocket 3 *TCPSocketAction
 grpc 4 *GRPCAction
ProcMountType = Default|Unmasked
ProjectedVolumeSource
 sources 1 []VolumeProjection always atomic
 defaultMode 2 *int32
 defaultUser 3 *int64
Protocol = SCTP|TCP|UDP
PullPolicy = Always|IfNotPresent|Never
QuobyteVolumeSource
 registry 1 string required
 volume 2 string required
 readOnly 3 bool
 user 4 string
 group 5 string
 tenant 6 string
RBDPersistentVolumeSource
 monitors 1 []string required atomic
 image 2 string required
 fsType 3 string
 pool 4 string default="rbd"
 user 5 string default="admin"
 keyring 6 string default="/etc/ceph/keyring"
 secretRef 7 *SecretReference
 readOnly 8 bool
RBDVolumeSource
 monitors 1 []string required atomic
 image 2 string required
 fsType 3 string
 pool 4 string default="rbd"
 user 5 string default="admin"
 keyring 6 string default="/etc/ceph/keyring"
 secretRef 7 *LocalObjectReference
 readOnly 8 bool
RangeAllocation object
 metadata 1 meta.v1.ObjectMeta always
 range 2 string required
 data 3 bytes required
ReplicationController object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ReplicationControllerSpec always
 status 3 ReplicationControllerStatus always
ReplicationControllerCondition
 type 1 string required
 status 2 string required
 lastTransitionTime 3 Time always
 reason 4 string
 message 5 string
ReplicationControllerList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ReplicationController required
ReplicationControllerSpec
 replicas 1 *int32 default=1
 minReadySeconds 4 int32 default=0
 selector 2 {}string atomic
 template 3 *PodTemplateSpec
ReplicationControllerStatus
 replicas 1 int32 required
 fullyLabeledReplicas 2 int32
 readyReplicas 4 int32
 availableReplicas 5 int32
 observedGeneration 3 int64
 conditions 6 []ReplicationControllerCondition map(type) merge(type)
ResourceClaim
 name 1 string required
 request 2 string
ResourceFieldSelector atomic
 containerName 1 string
 resource 2 string required
 divisor 3 Quantity always
ResourceHealth
 resourceID 1 string required
 health 2 string
 message 6 *string
ResourceQuota object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ResourceQuotaSpec always
 status 3 ResourceQuotaStatus always
ResourceQuotaList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ResourceQuota required
ResourceQuotaScope = BestEffort|CrossNamespacePodAffinity|NotBestEffort|NotTerminating|PriorityClass|Terminating|VolumeAttributesClass
ResourceQuotaSpec
 hard 1 {}Quantity
 scopes 2 []ResourceQuotaScope atomic
 scopeSelector 3 *ScopeSelector
ResourceQuotaStatus
 hard 1 {}Quantity
 used 2 {}Quantity
ResourceRequirements
 limits 1 {}Quantity
 requests 2 {}Quantity
 claims 3 []ResourceClaim map(name)
ResourceStatus
 name 1 string required
 resources 2 []ResourceHealth map(resourceID)
RestartPolicy = Always|Never|OnFailure
SELinuxOptions
 user 1 string
 role 2 string
 type 3 string
 level 4 string
ScaleIOPersistentVolumeSource
 gateway 1 string required
 system 2 string required
 secretRef 3 *SecretReference always
 sslEnabled 4 bool
 protectionDomain 5 string
 storagePool 6 string
 storageMode 7 string default="ThinProvisioned"
 volumeName 8 string
 fsType 9 string default="xfs"
 readOnly 10 bool
ScaleIOVolumeSource
 gateway 1 string required
 system 2 string required
 secretRef 3 *LocalObjectReference always
 sslEnabled 4 bool
 protectionDomain 5 string
 storagePool 6 string
 storageMode 7 string default="ThinProvisioned"
 volumeName 8 string
 fsType 9 string default="xfs"
 readOnly 10 bool
ScopeSelector atomic
 matchExpressions 1 []ScopedResourceSelectorRequirement atomic
ScopeSelectorOperator = DoesNotExist|Exists|In|NotIn
ScopedResourceSelectorRequirement
 scopeName 1 ResourceQuotaScope required
 operator 2 ScopeSelectorOperator required
 values 3 []string atomic
SeccompProfile
 type 1 SeccompProfileType required
 localhostProfile 2 *string
 oci 3 *SecurityProfileOCI
SeccompProfileType = Localhost|OCI|RuntimeDefault|Unconfined
Secret object
 metadata 1 meta.v1.ObjectMeta always
 immutable 5 *bool
 data 2 {}bytes
 stringData 4 {}string
 type 3 string
SecretEnvSource
 ~ 1 LocalObjectReference
 optional 2 *bool
SecretKeySelector atomic
 ~ 1 LocalObjectReference
 key 2 string required
 optional 3 *bool
SecretList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Secret required
SecretProjection
 ~ 1 LocalObjectReference
 items 2 []KeyToPath atomic
 optional 4 *bool
SecretReference atomic
 name 1 string
 namespace 2 string
SecretVolumeSource
 secretName 1 string
 items 2 []KeyToPath atomic
 defaultMode 3 *int32
 optional 4 *bool
 defaultUser 5 *int64
SecurityContext
 capabilities 1 *Capabilities
 privileged 2 *bool
 seLinuxOptions 3 *SELinuxOptions
 windowsOptions 10 *WindowsSecurityContextOptions
 runAsUser 4 *int64
 runAsGroup 8 *int64
 runAsNonRoot 5 *bool
 readOnlyRootFilesystem 6 *bool
 allowPrivilegeEscalation 7 *bool
 procMount 9 *ProcMountType
 seccompProfile 11 *SeccompProfile
 appArmorProfile 12 *AppArmorProfile
 cgroupOptions 13 *CgroupOptions
SecurityProfileOCI
 ref 1 string required
 baseProfile 2 *SecurityProfileOCIBase
SecurityProfileOCIBase
 type 1 SecurityProfileOCIBaseType required
 localhostProfile 2 *string
SecurityProfileOCIBaseType = Localhost|RuntimeDefault
SerializedReference object
 reference 1 ObjectReference always
Service object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ServiceSpec always
 status 3 ServiceStatus always
ServiceAccount object
 metadata 1 meta.v1.ObjectMeta always
 secrets 2 []ObjectReference map(name) merge(name)
 imagePullSecrets 3 []LocalObjectReference atomic
 automountServiceAccountToken 4 *bool
ServiceAccountList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ServiceAccount required
ServiceAccountTokenProjection
 audience 1 string
 expirationSeconds 2 *int64
 path 3 string required
 user 4 *int64
ServiceAffinity = ClientIP|None
ServiceExternalTrafficPolicy = Cluster|Local
ServiceInternalTrafficPolicy = Cluster|Local
ServiceList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Service required
ServicePort
 name 1 string
 protocol 2 Protocol default="TCP"
 appProtocol 6 *string
 port 3 int32 required
 targetPort 4 IntOrString always
 nodePort 5 int32
ServiceProxyOptions object
 path 1 string
ServiceSpec
 ports 1 []ServicePort map(port,protocol) merge(port)
 selector 2 {}string atomic
 clusterIP 3 string
 clusterIPs 18 []string atomic
 type 4 ServiceType
 externalIPs 5 []string atomic
 sessionAffinity 7 ServiceAffinity
 loadBalancerIP 8 string
 loadBalancerSourceRanges 9 []string atomic
 externalName 10 string
 externalTrafficPolicy 11 ServiceExternalTrafficPolicy
 healthCheckNodePort 12 int32
 publishNotReadyAddresses 13 bool
 sessionAffinityConfig 14 *SessionAffinityConfig
 ipFamilies 19 []IPFamily atomic
 ipFamilyPolicy 17 *IPFamilyPolicy
 allocateLoadBalancerNodePorts 20 *bool
 loadBalancerClass 21 *string
 internalTrafficPolicy 22 *ServiceInternalTrafficPolicy
 trafficDistribution 23 *string
ServiceStatus
 loadBalancer 1 LoadBalancerStatus always
 conditions 2 []meta.v1.Condition map(type) merge(type)
ServiceType = ClusterIP|ExternalName|LoadBalancer|NodePort
SessionAffinityConfig
 clientIP 1 *ClientIPConfig
Signal = SIGABRT|SIGALRM|SIGBUS|SIGCHLD|SIGCLD|SIGCONT|SIGFPE|SIGHUP|SIGILL|SIGINT|SIGIO|SIGIOT|SIGKILL|SIGPIPE|SIGPOLL|SIGPROF|SIGPWR|SIGQUIT|SIGRTMAX|SIGRTMAX-1|SIGRTMAX-10|SIGRTMAX-11|SIGRTMAX-12|SIGRTMAX-13|SIGRTMAX-14|SIGRTMAX-2|SIGRTMAX-3|SIGRTMAX-4|SIGRTMAX-5|SIGRTMAX-6|SIGRTMAX-7|SIGRTMAX-8|SIGRTMAX-9|SIGRTMIN|SIGRTMIN+1|SIGRTMIN+10|SIGRTMIN+11|SIGRTMIN+12|SIGRTMIN+13|SIGRTMIN+14|SIGRTMIN+15|SIGRTMIN+2|SIGRTMIN+3|SIGRTMIN+4|SIGRTMIN+5|SIGRTMIN+6|SIGRTMIN+7|SIGRTMIN+8|SIGRTMIN+9|SIGSEGV|SIGSTKFLT|SIGSTOP|SIGSYS|SIGTERM|SIGTRAP|SIGTSTP|SIGTTIN|SIGTTOU|SIGURG|SIGUSR1|SIGUSR2|SIGVTALRM|SIGWINCH|SIGXCPU|SIGXFSZ
SleepAction
 seconds 1 int64 required
StorageOSPersistentVolumeSource
 volumeName 1 string
 volumeNamespace 2 string
 fsType 3 string
 readOnly 4 bool
 secretRef 5 *ObjectReference
StorageOSVolumeSource
 volumeName 1 string
 volumeNamespace 2 string
 fsType 3 string
 readOnly 4 bool
 secretRef 5 *LocalObjectReference
SupplementalGroupsPolicy = Merge|Strict
Sysctl
 name 1 string required
 value 2 string required
TCPSocketAction
 port 1 IntOrString required
 host 2 string
Taint
 key 1 string required
 value 2 string
 effect 3 TaintEffect required
 timeAdded 4 *Time
TaintEffect = NoExecute|NoSchedule|PreferNoSchedule
TerminationMessagePolicy = FallbackToLogsOnError|File
Toleration
 key 1 string
 operator 2 TolerationOperator
 value 3 string
 effect 4 TaintEffect
 tolerationSeconds 5 *int64
TolerationOperator = Equal|Exists|Gt|Lt
TopologySelectorLabelRequirement
 key 1 string required
 values 2 []string required atomic
TopologySelectorTerm atomic
 matchLabelExpressions 1 []TopologySelectorLabelRequirement atomic
TopologySpreadConstraint
 maxSkew 1 int32 required
 topologyKey 2 string required
 whenUnsatisfiable 3 UnsatisfiableConstraintAction required
 labelSelector 4 *meta.v1.LabelSelector
 minDomains 5 *int32
 nodeAffinityPolicy 6 *NodeInclusionPolicy
 nodeTaintsPolicy 7 *NodeInclusionPolicy
 matchLabelKeys 8 []string atomic
TypedLocalObjectReference atomic
 apiGroup 1 *string always
 kind 2 string required
 name 3 string required
TypedObjectReference
 apiGroup 1 *string always
 kind 2 string required
 name 3 string required
 namespace 4 *string
URIScheme = HTTP|HTTPS
UnsatisfiableConstraintAction = DoNotSchedule|ScheduleAnyway
Volume
 name 1 string required
 ~ 2 VolumeSource
VolumeDevice
 name 1 string required
 devicePath 2 string required
VolumeHealthCondition
 status 1 VolumeHealthStatusType required
 reason 2 string required
 message 3 string
VolumeHealthStatus
 healthConditions 1 []VolumeHealthCondition map(status,reason)
 lastTransitionTime 2 Time always
VolumeHealthStatusType = DataLoss|Degraded|Healthy|Inaccessible|Unknown
VolumeMount
 name 1 string required
 readOnly 2 bool
 recursiveReadOnly 7 *string
 mountPath 3 string required
 subPath 4 string
 mountPropagation 5 *MountPropagationMode
 subPathExpr 6 string
 bindMountOptions 8 []string set
VolumeMountStatus
 name 1 string required
 mountPath 2 string required
 readOnly 3 bool
 recursiveReadOnly 4 *string
 volumeStatus 5 *VolumeStatus
VolumeNodeAffinity
 required 1 *NodeSelector
VolumeProjection
 secret 1 *SecretProjection
 downwardAPI 2 *DownwardAPIProjection
 configMap 3 *ConfigMapProjection
 serviceAccountToken 4 *ServiceAccountTokenProjection
 clusterTrustBundle 5 *ClusterTrustBundleProjection
 podCertificate 6 *PodCertificateProjection
VolumeResourceRequirements
 limits 1 {}Quantity
 requests 2 {}Quantity
VolumeSource
 hostPath 1 *HostPathVolumeSource
 emptyDir 2 *EmptyDirVolumeSource
 gcePersistentDisk 3 *GCEPersistentDiskVolumeSource
 awsElasticBlockStore 4 *AWSElasticBlockStoreVolumeSource
 gitRepo 5 *GitRepoVolumeSource
 secret 6 *SecretVolumeSource
 nfs 7 *NFSVolumeSource
 iscsi 8 *ISCSIVolumeSource
 glusterfs 9 *GlusterfsVolumeSource
 persistentVolumeClaim 10 *PersistentVolumeClaimVolumeSource
 rbd 11 *RBDVolumeSource
 flexVolume 12 *FlexVolumeSource
 cinder 13 *CinderVolumeSource
 cephfs 14 *CephFSVolumeSource
 flocker 15 *FlockerVolumeSource
 downwardAPI 16 *DownwardAPIVolumeSource
 fc 17 *FCVolumeSource
 azureFile 18 *AzureFileVolumeSource
 configMap 19 *ConfigMapVolumeSource
 vsphereVolume 20 *VsphereVirtualDiskVolumeSource
 quobyte 21 *QuobyteVolumeSource
 azureDisk 22 *AzureDiskVolumeSource
 photonPersistentDisk 23 *PhotonPersistentDiskVolumeSource
 projected 26 *ProjectedVolumeSource
 portworxVolume 24 *PortworxVolumeSource
 scaleIO 25 *ScaleIOVolumeSource
 storageos 27 *StorageOSVolumeSource
 csi 28 *CSIVolumeSource
 ephemeral 29 *EphemeralVolumeSource
 image 30 *ImageVolumeSource
VolumeStatus
 image 1 *ImageVolumeStatus
VsphereVirtualDiskVolumeSource
 volumePath 1 string required
 fsType 2 string
 storagePolicyName 3 string
 storagePolicyID 4 string
WeightedPodAffinityTerm
 weight 1 int32 required
 podAffinityTerm 2 PodAffinityTerm required
WindowsSecurityContextOptions
 gmsaCredentialSpecName 1 *string
 gmsaCredentialSpec 2 *string
 runAsUserName 3 *string
 hostProcess 4 *bool
NodeAllocatableResourceClaimStatus
 resourceClaimName 1 string required
 containers 2 []string set
 resources 3 {}Quantity required
`;
