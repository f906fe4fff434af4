/** The types of apiregistration/v1, written by hand: Debian does not package their source. */
export const apiregistrationV1: string = String.raw`
APIService object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 APIServiceSpec always
 status 3 APIServiceStatus always
APIServiceCondition
 type 1 string required
 status 2 string required
 lastTransitionTime 3 Time always
 reason 4 string
 message 5 string
APIServiceList object
 metadata 1 meta.v1.ListMeta always
 items 2 []APIService required
APIServiceSpec
 service 1 *ServiceReference
 group 2 string
 version 3 string
 insecureSkipTLSVerify 4 bool
 caBundle 5 bytes atomic
 groupPriorityMinimum 7 int32 required
 versionPriority 8 int32 required
APIServiceStatus
 conditions 1 []APIServiceCondition map(type) merge(type)
ServiceReference
 namespace 1 string
 name 2 string
 port 3 *int32
`;
