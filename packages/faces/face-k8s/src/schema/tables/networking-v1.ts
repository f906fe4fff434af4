/** The types of networking/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const networkingV1: string = String.raw`
HTTPIngressPath
 path 1 string
 pathType 3 *string required
 backend 2 IngressBackend required
HTTPIngressRuleValue
 paths 1 []HTTPIngressPath required atomic
IPAddress object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 IPAddressSpec always
IPAddressList object
 metadata 1 meta.v1.ListMeta always
 items 2 []IPAddress required
IPAddressSpec
 parentRef 1 *ParentReference
IPBlock
 cidr 1 string required
 except 2 []string atomic
Ingress object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 IngressSpec always
 status 3 IngressStatus always
IngressBackend
 service 4 *IngressServiceBackend
 resource 3 *core.v1.TypedLocalObjectReference
IngressClass object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 IngressClassSpec always
IngressClassList object
 metadata 1 meta.v1.ListMeta always
 items 2 []IngressClass required
IngressClassParametersReference
 apiGroup 1 *string
 kind 2 string required
 name 3 string required
 scope 4 *string always
 namespace 5 *string
IngressClassSpec
 controller 1 string
 parameters 2 *IngressClassParametersReference
IngressList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Ingress required
IngressLoadBalancerIngress
 ip 1 string
 hostname 2 string
 ports 4 []IngressPortStatus atomic
IngressLoadBalancerStatus
 ingress 1 []IngressLoadBalancerIngress atomic
IngressPortStatus
 port 1 int32 always
 protocol 2 core.v1.Protocol always
 error 3 *string
IngressRule
 host 1 string
 ~ 2 IngressRuleValue
IngressRuleValue
 http 1 *HTTPIngressRuleValue
IngressServiceBackend
 name 1 string required
 port 2 ServiceBackendPort always
IngressSpec
 ingressClassName 4 *string
 defaultBackend 1 *IngressBackend
 tls 2 []IngressTLS atomic
 rules 3 []IngressRule atomic
IngressStatus
 loadBalancer 1 IngressLoadBalancerStatus always
IngressTLS
 hosts 1 []string atomic
 secretName 2 string
NetworkPolicy object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 NetworkPolicySpec always
NetworkPolicyEgressRule
 ports 1 []NetworkPolicyPort atomic
 to 2 []NetworkPolicyPeer atomic
NetworkPolicyIngressRule
 ports 1 []NetworkPolicyPort atomic
 from 2 []NetworkPolicyPeer atomic
NetworkPolicyList object
 metadata 1 meta.v1.ListMeta always
 items 2 []NetworkPolicy required
NetworkPolicyPeer
 podSelector 1 *meta.v1.LabelSelector
 namespaceSelector 2 *meta.v1.LabelSelector
 ipBlock 3 *IPBlock
NetworkPolicyPort
 protocol 1 *core.v1.Protocol
 port 2 *IntOrString
 endPort 3 *int32
NetworkPolicySpec
 podSelector 1 meta.v1.LabelSelector always
 ingress 2 []NetworkPolicyIngressRule atomic
 egress 3 []NetworkPolicyEgressRule atomic
 policyTypes 4 []PolicyType atomic
ParentReference
 group 1 string
 resource 2 string
 namespace 3 string
 name 4 string
PolicyType = Egress|Ingress
ServiceBackendPort atomic
 name 1 string
 number 2 int32
ServiceCIDR object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ServiceCIDRSpec always
 status 3 ServiceCIDRStatus always
ServiceCIDRList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ServiceCIDR required
ServiceCIDRSpec
 cidrs 1 []string atomic
ServiceCIDRStatus
 conditions 1 []meta.v1.Condition map(type) merge(type)
`;
