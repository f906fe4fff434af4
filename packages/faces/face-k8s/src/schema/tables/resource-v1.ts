/** The types of resource/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const resourceV1: string = String.raw`
AllocatedDeviceStatus
 driver 1 string required
 pool 2 string required
 device 3 string required
 shareID 7 *string
 conditions 4 []meta.v1.Condition always map(type)
 data 5 *RawExtension
 networkData 6 *NetworkDeviceData
AllocationConfigSource = FromClaim|FromClass
AllocationResult
 devices 1 DeviceAllocationResult always
 nodeSelector 3 *core.v1.NodeSelector
 allocationTimestamp 5 *Time
CELDeviceSelector
 expression 1 string required
CapacityRequestPolicy
 default 1 *Quantity always
 validValues 3 []Quantity atomic
 validRange 4 *CapacityRequestPolicyRange
CapacityRequestPolicyRange
 min 1 *Quantity
 max 2 *Quantity
 step 3 *Quantity
CapacityRequirements
 requests 1 {}Quantity
Counter
 value 1 Quantity required
 consumptionPolicy 2 *CapacityRequestPolicy
CounterRequirement
 value 1 *Quantity
 valueFrom 2 *CounterValueFrom
CounterSet
 name 1 string required
 counters 2 {}Counter
CounterSetConsumption
 counterSet 1 string required
 counters 2 {}Quantity required
CounterValueFrom
 capacityName 1 string required
Device
 name 1 string required
 attributes 2 {}DeviceAttribute
 capacity 3 {}DeviceCapacity
 consumesCounters 4 []DeviceCounterConsumption atomic
 nodeName 5 *string
 nodeSelector 6 *core.v1.NodeSelector
 allNodes 7 *bool
 taints 8 []DeviceTaint atomic
 bindsToNode 9 *bool
 bindingConditions 10 []string atomic
 bindingFailureConditions 11 []string atomic
 allowMultipleAllocations 12 *bool
 nodeAllocatableResources 14 {}NodeAllocatableResource
 nodeAllocatableResourceMappings 13 {}NodeAllocatableResourceMapping
DeviceAllocationConfiguration
 source 1 AllocationConfigSource required
 requests 2 []string atomic
 ~ 3 DeviceConfiguration
DeviceAllocationResult
 results 1 []DeviceRequestAllocationResult atomic
 config 2 []DeviceAllocationConfiguration atomic
DeviceAttribute
 int 2 *int64
 bool 3 *bool
 string 4 *string
 version 5 *string
 ints 6 []int64 atomic
 bools 7 []bool atomic
 strings 8 []string atomic
 versions 9 []string atomic
DeviceCapacity
 value 1 Quantity required
 requestPolicy 2 *CapacityRequestPolicy
DeviceClaim
 requests 1 []DeviceRequest always atomic
 constraints 2 []DeviceConstraint atomic
 config 3 []DeviceClaimConfiguration atomic
DeviceClaimConfiguration
 requests 1 []string atomic
 ~ 2 DeviceConfiguration
DeviceClass object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 DeviceClassSpec always
DeviceClassConfiguration
 ~ 1 DeviceConfiguration
DeviceClassList object
 metadata 1 meta.v1.ListMeta always
 items 2 []DeviceClass required
DeviceClassSpec
 selectors 1 []DeviceSelector atomic
 config 2 []DeviceClassConfiguration atomic
 extendedResourceName 4 *string
 extendedResourceRequest 5 *ExtendedResourceRequest
DeviceConfiguration
 opaque 1 *OpaqueDeviceConfiguration
DeviceConstraint
 requests 1 []string atomic
 matchAttribute 2 *string
 distinctAttribute 3 *string
DeviceCounterConsumption
 counterSet 1 string required
 counters 2 {}CounterRequirement
 compatibilityGroups 3 []string atomic
DeviceDerivedAttribute
 name 1 string required
 expression 2 string required
DeviceRequest
 name 1 string required
 exactly 2 *ExactDeviceRequest
 firstAvailable 3 []DeviceSubRequest atomic
DeviceRequestAllocationResult
 request 1 string required
 driver 2 string required
 pool 3 string required
 device 4 string required
 adminAccess 5 *bool
 tolerations 6 []DeviceToleration atomic
 bindingConditions 7 []string atomic
 bindingFailureConditions 8 []string atomic
 shareID 9 *string
 consumedCapacity 10 {}Quantity
 skipNodeOperations 11 []SkipNodeOperation set
 consumedCounters 12 []CounterSetConsumption map(counterSet)
DeviceSelector
 cel 1 *CELDeviceSelector
DeviceSubRequest
 name 1 string required
 deviceClassName 2 string required
 selectors 3 []DeviceSelector atomic
 allocationMode 4 string
 count 5 int64
 tolerations 6 []DeviceToleration atomic
 capacity 7 *CapacityRequirements
 derivedAttributes 8 []DeviceDerivedAttribute atomic
DeviceTaint
 key 1 string required
 value 2 string
 effect 3 DeviceTaintEffect required
 timeAdded 4 *Time
DeviceTaintEffect = NoExecute|NoSchedule|None
DeviceTaintRule object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 DeviceTaintRuleSpec required
 status 3 DeviceTaintRuleStatus always
DeviceTaintRuleList object
 metadata 1 meta.v1.ListMeta always
 items 2 []DeviceTaintRule required
DeviceTaintRuleSpec
 deviceSelector 1 *DeviceTaintSelector
 taint 2 DeviceTaint always
DeviceTaintRuleStatus
 conditions 1 []meta.v1.Condition map(type) merge(type)
DeviceTaintSelector
 driver 2 *string
 pool 3 *string
 device 4 *string
 all 6 *bool atomic
DeviceToleration
 key 1 string
 operator 2 DeviceTolerationOperator default="Equal"
 value 3 string
 effect 4 DeviceTaintEffect
 tolerationSeconds 5 *int64
DeviceTolerationOperator = Equal|Exists
ExactDeviceRequest
 deviceClassName 1 string required
 selectors 2 []DeviceSelector atomic
 allocationMode 3 string
 count 4 int64
 adminAccess 5 *bool
 tolerations 6 []DeviceToleration atomic
 capacity 7 *CapacityRequirements
 derivedAttributes 8 []DeviceDerivedAttribute atomic
ExtendedResourceRequest
 capacity 1 *CapacityRequirements
NetworkDeviceData
 interfaceName 1 string
 ips 2 []string atomic
 hardwareAddress 3 string
NodeAllocatableMapping
 capacityKey 1 *string
 capacityMultiplier 2 *Quantity
 deviceMultiplier 3 *Quantity
NodeAllocatableOverhead
 perPod 1 *Quantity
 perContainer 2 *Quantity
NodeAllocatableResource
 mapping 3 *NodeAllocatableMapping
 overhead 4 *NodeAllocatableOverhead
OpaqueDeviceConfiguration
 driver 1 string required
 parameters 2 RawExtension required
ResourceClaim object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ResourceClaimSpec always
 status 3 ResourceClaimStatus always
ResourceClaimConsumerReference
 apiGroup 1 string
 resource 3 string required
 name 4 string required
 uid 5 string required
ResourceClaimList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ResourceClaim required
ResourceClaimSpec
 devices 1 DeviceClaim always
ResourceClaimStatus
 allocation 1 *AllocationResult
 reservedFor 2 []ResourceClaimConsumerReference map(uid) merge(uid)
 devices 4 []AllocatedDeviceStatus map(driver,device,pool,shareID)
ResourceClaimTemplate object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ResourceClaimTemplateSpec always
ResourceClaimTemplateList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ResourceClaimTemplate required
ResourceClaimTemplateSpec
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ResourceClaimSpec always
ResourcePool
 name 1 string required
 generation 2 int64 required
 resourceSliceCount 3 int64 required
ResourceSlice object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ResourceSliceSpec required
ResourceSliceList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ResourceSlice required
ResourceSliceSpec
 driver 1 string required
 pool 2 ResourcePool required
 nodeName 3 *string
 nodeSelector 4 *core.v1.NodeSelector
 allNodes 5 *bool
 devices 6 []Device atomic
 perDeviceNodeSelection 7 *bool
 sharedCounters 8 []CounterSet atomic
 partitionTypeAttribute 9 *string
 skipNodeOperations 10 []SkipNodeOperation set
SkipNodeOperation = *|NodePrepareResources|NodeUnprepareResources
NodeAllocatableResourceMapping
 capacityKey 1 *string
 allocationMultiplier 2 *Quantity
`;
