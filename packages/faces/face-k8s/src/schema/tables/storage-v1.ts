/** The types of storage/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const storageV1: string = String.raw`
CSIDriver object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 CSIDriverSpec always
CSIDriverList object
 metadata 1 meta.v1.ListMeta always
 items 2 []CSIDriver required
CSIDriverSpec
 attachRequired 1 *bool
 podInfoOnMount 2 *bool
 volumeLifecycleModes 3 []string set
 storageCapacity 4 *bool
 fsGroupPolicy 5 *string
 tokenRequests 6 []TokenRequest atomic
 requiresRepublish 7 *bool
 seLinuxMount 8 *bool
 nodeAllocatableUpdatePeriodSeconds 9 *int64
 serviceAccountTokenInSecrets 10 *bool
 preventPodSchedulingIfMissing 11 *bool
CSINode object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 CSINodeSpec always
 status 3 CSINodeStatus always
CSINodeDriver
 name 1 string required
 nodeID 2 string required
 topologyKeys 3 []string always atomic
 allocatable 4 *VolumeNodeResources
CSINodeDriverRegistration
 name 1 string required
 nodeID 2 string required
CSINodeList object
 metadata 1 meta.v1.ListMeta always
 items 2 []CSINode required
CSINodeSpec
 drivers 1 []CSINodeDriver required map(name) merge(name)
 driverRegistrations 2 []CSINodeDriverRegistration map(name) merge(name)
CSINodeStatus
 storageHealth 1 []StorageHealth map(name) merge(name)
CSIStorageCapacity object
 metadata 1 meta.v1.ObjectMeta always
 nodeTopology 2 *meta.v1.LabelSelector
 storageClassName 3 string required
 capacity 4 *Quantity
 maximumVolumeSize 5 *Quantity
CSIStorageCapacityList object
 metadata 1 meta.v1.ListMeta always
 items 2 []CSIStorageCapacity required
StorageClass object
 metadata 1 meta.v1.ObjectMeta always
 provisioner 2 string required
 parameters 3 {}string
 reclaimPolicy 4 *core.v1.PersistentVolumeReclaimPolicy
 mountOptions 5 []string atomic
 allowVolumeExpansion 6 *bool
 volumeBindingMode 7 *VolumeBindingMode
 allowedTopologies 8 []core.v1.TopologySelectorTerm atomic
StorageClassList object
 metadata 1 meta.v1.ListMeta always
 items 2 []StorageClass required
StorageHealth
 name 1 string required
 healthConditions 2 []StorageHealthCondition atomic
StorageHealthCondition
 status 1 StorageHealthStatusType required
 reason 2 string required
 message 3 string
 accessMode 4 *core.v1.PersistentVolumeAccessMode
 volumeMode 5 *core.v1.PersistentVolumeMode
 lastTransitionTime 6 Time always
StorageHealthStatusType = StorageDegraded|StorageHealthUnknown|StorageHealthy|StorageUnreachable
TokenRequest
 audience 1 string always
 expirationSeconds 2 *int64
VolumeAttachment object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 VolumeAttachmentSpec required
 status 3 VolumeAttachmentStatus always
VolumeAttachmentList object
 metadata 1 meta.v1.ListMeta always
 items 2 []VolumeAttachment required
VolumeAttachmentSource
 persistentVolumeName 1 *string
 inlineVolumeSpec 2 *core.v1.PersistentVolumeSpec
VolumeAttachmentSpec
 attacher 1 string required
 source 2 VolumeAttachmentSource required
 nodeName 3 string required
VolumeAttachmentStatus
 attached 1 bool always
 attachmentMetadata 2 {}string
 attachError 3 *VolumeError
 detachError 4 *VolumeError
VolumeAttributesClass object
 metadata 1 meta.v1.ObjectMeta always
 driverName 2 string required
 parameters 3 {}string
VolumeAttributesClassList object
 metadata 1 meta.v1.ListMeta always
 items 2 []VolumeAttributesClass required
VolumeBindingMode = Immediate|WaitForFirstConsumer
VolumeError
 time 1 Time always
 message 2 string
 errorCode 3 *int32
VolumeNodeResources
 count 1 *int32
`;
