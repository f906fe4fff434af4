/** The types of coordination/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const coordinationV1: string = String.raw`
Lease object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 LeaseSpec always
LeaseList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Lease required
LeaseSpec
 holderIdentity 1 *string
 leaseDurationSeconds 2 *int32
 acquireTime 3 *MicroTime
 renewTime 4 *MicroTime
 leaseTransitions 5 *int32
 strategy 6 *string
 preferredHolder 7 *string
`;
