/** The types of meta/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const metaV1: string = String.raw`
APIGroup object
 name 1 string required
 versions 2 []GroupVersionForDiscovery required atomic
 preferredVersion 3 GroupVersionForDiscovery always
 serverAddressByClientCIDRs 4 []ServerAddressByClientCIDR atomic
APIGroupList object
 groups 1 []APIGroup required atomic
APIResource
 name 1 string required
 singularName 6 string required
 namespaced 2 bool required
 group 8 string
 version 9 string
 kind 3 string required
 verbs 4 items:[]string required
 shortNames 5 []string atomic
 categories 7 []string atomic
 storageVersionHash 10 string
APIResourceList object
 groupVersion 1 string required
 resources 2 []APIResource required atomic
APIVersions object
 versions 1 []string required atomic
 serverAddressByClientCIDRs 2 []ServerAddressByClientCIDR required atomic
ApplyOptions object
 dryRun 1 []string atomic
 force 2 bool required
 fieldManager 3 string required
Condition
 type 1 string required
 status 2 string required
 observedGeneration 3 int64
 lastTransitionTime 4 Time required
 reason 5 string required
 message 6 string always default=""
CreateOptions object
 dryRun 1 []string atomic
 fieldManager 3 string
 fieldValidation 4 string
DeleteOptions object
 gracePeriodSeconds 1 *int64
 preconditions 2 *Preconditions
 orphanDependents 3 *bool
 propagationPolicy 4 *string
 dryRun 5 []string atomic
 ignoreStoreReadErrorWithClusterBreakingPotential 6 *bool
FieldSelectorRequirement
 key 1 string required
 operator 2 string required
 values 3 []string atomic
GetOptions object
 resourceVersion 1 string
GroupKind
 group 1 string required
 kind 2 string required
GroupResource
 group 1 string required
 resource 2 string required
GroupVersion
 group 1 string required
 version 2 string required
GroupVersionForDiscovery
 groupVersion 1 string required
 version 2 string required
GroupVersionKind
 group 1 string required
 version 2 string required
 kind 3 string required
GroupVersionResource
 group 1 string required
 version 2 string required
 resource 3 string required
LabelSelector atomic
 matchLabels 1 {}string
 matchExpressions 2 []LabelSelectorRequirement atomic
LabelSelectorRequirement
 key 1 string required
 operator 2 string required
 values 3 []string atomic
List object
 metadata 1 ListMeta always
 items 2 []RawExtension required
ListMeta
 selfLink 1 string
 resourceVersion 2 string
 continue 3 string
 remainingItemCount 4 *int64
 shardInfo 5 *ShardInfo
ListOptions object
 labelSelector 1 string
 fieldSelector 2 string
 watch 3 bool
 allowWatchBookmarks 9 bool
 resourceVersion 4 string
 resourceVersionMatch 10 string
 timeoutSeconds 5 *int64
 limit 7 int64
 continue 8 string
 sendInitialEvents 11 *bool
 shardSelector 15 string
ManagedFieldsEntry
 manager 1 string
 operation 2 string
 apiVersion 3 string
 time 4 *Time
 fieldsType 6 string
 fieldsV1 7 *FieldsV1
 subresource 8 string
ObjectMeta
 name 1 string
 generateName 2 string
 namespace 3 string
 selfLink 4 string
 uid 5 string
 resourceVersion 6 string
 generation 7 int64
 creationTimestamp 8 Time
 deletionTimestamp 9 *Time
 deletionGracePeriodSeconds 10 *int64
 labels 11 {}string
 annotations 12 {}string
 ownerReferences 13 []OwnerReference map(uid) merge(uid)
 finalizers 14 []string set merge()
 managedFields 17 []ManagedFieldsEntry atomic
OwnerReference atomic
 apiVersion 5 string required
 kind 1 string required
 name 3 string required
 uid 4 string required
 controller 6 *bool
 blockOwnerDeletion 7 *bool
PartialObjectMetadata object
 metadata 1 ObjectMeta always
PartialObjectMetadataList object
 metadata 1 ListMeta always
 items 2 []PartialObjectMetadata required
PatchOptions object
 dryRun 1 []string atomic
 force 2 *bool
 fieldManager 3 string
 fieldValidation 4 string
Preconditions
 uid 1 *string
 resourceVersion 2 *string
RootPaths
 paths 1 []string required atomic
ServerAddressByClientCIDR
 clientCIDR 1 string required
 serverAddress 2 string required
ShardInfo
 selector 1 string required
Status object
 metadata 1 ListMeta always
 status 2 string
 message 3 string
 reason 4 string
 details 5 *StatusDetails
 code 6 int32
StatusCause
 reason 1 string
 message 2 string
 field 3 string
StatusDetails
 name 1 string
 group 2 string
 kind 3 string
 uid 6 string
 causes 4 []StatusCause atomic
 retryAfterSeconds 5 int32
Table object
 metadata 0 ListMeta always
 columnDefinitions 0 []TableColumnDefinition required atomic
 rows 0 []TableRow required atomic
TableColumnDefinition
 name 0 string required
 type 0 string required
 format 0 string required
 description 0 string required
 priority 0 int32 required
TableOptions object
 includeObject 1 string
TableRow
 conditions 0 []TableRowCondition atomic
 object 0 RawExtension always
TableRowCondition
 type 0 string required
 status 0 string required
 reason 0 string
 message 0 string
UpdateOptions object
 dryRun 1 []string atomic
 fieldManager 2 string
 fieldValidation 3 string
WatchEvent
 type 1 string required
 object 2 RawExtension required
`;
