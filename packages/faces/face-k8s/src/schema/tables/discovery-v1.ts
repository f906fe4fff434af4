/** The types of discovery/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const discoveryV1: string = String.raw`
Endpoint
 addresses 1 []string required set
 conditions 2 EndpointConditions always
 hostname 3 *string
 targetRef 4 *core.v1.ObjectReference
 deprecatedTopology 5 {}string
 nodeName 6 *string
 zone 7 *string
 hints 8 *EndpointHints
EndpointConditions
 ready 1 *bool
 serving 2 *bool
 terminating 3 *bool
EndpointHints
 forZones 1 []ForZone atomic
 forNodes 2 []ForNode atomic
EndpointPort atomic
 name 1 *string
 protocol 2 *core.v1.Protocol
 port 3 *int32
 appProtocol 4 *string
EndpointSlice object
 metadata 1 meta.v1.ObjectMeta always
 addressType 4 string required
 endpoints 2 []Endpoint always atomic
 ports 3 []EndpointPort always atomic
EndpointSliceList object
 metadata 1 meta.v1.ListMeta always
 items 2 []EndpointSlice required
ForNode
 name 1 string required
ForZone
 name 1 string required
`;
