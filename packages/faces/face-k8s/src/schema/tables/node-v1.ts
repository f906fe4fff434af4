/** The types of node/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const nodeV1: string = String.raw`
Overhead
 podFixed 1 {}Quantity
RuntimeClass object
 metadata 1 meta.v1.ObjectMeta always
 handler 2 string required
 overhead 3 *Overhead
 scheduling 4 *Scheduling
RuntimeClassList object
 metadata 1 meta.v1.ListMeta always
 items 2 []RuntimeClass required
Scheduling
 nodeSelector 1 {}string atomic
 tolerations 2 []core.v1.Toleration atomic
`;
