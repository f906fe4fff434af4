/**
 * The resources of each group version, in the order in which Kubernetes prefers the groups.
 *
 * `/group/version package` starts a group version; `package` is that of its types. Each line below is a resource or, with
 * a slash, a subresource: `plural Kind [ns] [short=…] [category=…] [verbs=…]`. `ns` marks namespaced resources. Verbs
 * default to all for a resource and to get, patch and update for a subresource. A kind of another group is written with it.
 */
export const resourceTable: string = `
//v1 core.v1
bindings Binding ns verbs=create
componentstatuses ComponentStatus short=cs verbs=get,list
configmaps ConfigMap ns short=cm
endpoints Endpoints ns short=ep
events Event ns short=ev
limitranges LimitRange ns short=limits
namespaces Namespace short=ns verbs=create,delete,get,list,patch,update,watch
namespaces/finalize Namespace verbs=update
namespaces/status Namespace
nodes Node short=no
nodes/proxy NodeProxyOptions verbs=create,delete,get,patch,update
nodes/status Node
persistentvolumeclaims PersistentVolumeClaim ns short=pvc
persistentvolumeclaims/status PersistentVolumeClaim
persistentvolumes PersistentVolume short=pv
persistentvolumes/status PersistentVolume
pods Pod ns short=po category=all
pods/attach PodAttachOptions verbs=create,get
pods/binding Binding verbs=create
pods/ephemeralcontainers Pod
pods/eviction policy/v1/Eviction verbs=create
pods/exec PodExecOptions verbs=create,get
pods/log Pod verbs=get
pods/portforward PodPortForwardOptions verbs=create,get
pods/proxy PodProxyOptions verbs=create,delete,get,patch,update
pods/resize Pod
pods/status Pod
podtemplates PodTemplate ns
replicationcontrollers ReplicationController ns short=rc category=all
replicationcontrollers/scale autoscaling/v1/Scale
replicationcontrollers/status ReplicationController
resourcequotas ResourceQuota ns short=quota
resourcequotas/status ResourceQuota
secrets Secret ns
serviceaccounts ServiceAccount ns short=sa
serviceaccounts/token authentication.k8s.io/v1/TokenRequest verbs=create
services Service ns short=svc category=all
services/proxy ServiceProxyOptions verbs=create,delete,get,patch,update
services/status Service
/apiregistration.k8s.io/v1 apiregistration.v1
apiservices APIService category=api-extensions
apiservices/status APIService
/apps/v1 apps.v1
controllerrevisions ControllerRevision ns
daemonsets DaemonSet ns short=ds category=all
daemonsets/status DaemonSet
deployments Deployment ns short=deploy category=all
deployments/scale autoscaling/v1/Scale
deployments/status Deployment
replicasets ReplicaSet ns short=rs category=all
replicasets/scale autoscaling/v1/Scale
replicasets/status ReplicaSet
statefulsets StatefulSet ns short=sts category=all
statefulsets/scale autoscaling/v1/Scale
statefulsets/status StatefulSet
/events.k8s.io/v1 events.v1
events Event ns short=ev
/authentication.k8s.io/v1 authentication.v1
selfsubjectreviews SelfSubjectReview verbs=create
tokenreviews TokenReview verbs=create
/authorization.k8s.io/v1 authorization.v1
localsubjectaccessreviews LocalSubjectAccessReview ns verbs=create
selfsubjectaccessreviews SelfSubjectAccessReview verbs=create
selfsubjectrulesreviews SelfSubjectRulesReview verbs=create
subjectaccessreviews SubjectAccessReview verbs=create
/autoscaling/v2 autoscaling.v2
horizontalpodautoscalers HorizontalPodAutoscaler ns short=hpa category=all
horizontalpodautoscalers/status HorizontalPodAutoscaler
/autoscaling/v1 autoscaling.v1
horizontalpodautoscalers HorizontalPodAutoscaler ns short=hpa category=all
horizontalpodautoscalers/status HorizontalPodAutoscaler
/batch/v1 batch.v1
cronjobs CronJob ns short=cj category=all
cronjobs/status CronJob
jobs Job ns category=all
jobs/status Job
/certificates.k8s.io/v1 certificates.v1
certificatesigningrequests CertificateSigningRequest short=csr
certificatesigningrequests/approval CertificateSigningRequest
certificatesigningrequests/status CertificateSigningRequest
/networking.k8s.io/v1 networking.v1
ingressclasses IngressClass
ingresses Ingress ns short=ing
ingresses/status Ingress
ipaddresses IPAddress short=ip
networkpolicies NetworkPolicy ns short=netpol
servicecidrs ServiceCIDR
servicecidrs/status ServiceCIDR
/policy/v1 policy.v1
poddisruptionbudgets PodDisruptionBudget ns short=pdb
poddisruptionbudgets/status PodDisruptionBudget
/rbac.authorization.k8s.io/v1 rbac.v1
clusterrolebindings ClusterRoleBinding
clusterroles ClusterRole
rolebindings RoleBinding ns
roles Role ns
/storage.k8s.io/v1 storage.v1
csidrivers CSIDriver
csinodes CSINode
csistoragecapacities CSIStorageCapacity ns
storageclasses StorageClass short=sc
volumeattachments VolumeAttachment
volumeattachments/status VolumeAttachment
volumeattributesclasses VolumeAttributesClass short=vac
/admissionregistration.k8s.io/v1 admissionregistration.v1
mutatingadmissionpolicies MutatingAdmissionPolicy category=api-extensions
mutatingadmissionpolicybindings MutatingAdmissionPolicyBinding category=api-extensions
mutatingwebhookconfigurations MutatingWebhookConfiguration category=api-extensions
validatingadmissionpolicies ValidatingAdmissionPolicy category=api-extensions
validatingadmissionpolicies/status ValidatingAdmissionPolicy
validatingadmissionpolicybindings ValidatingAdmissionPolicyBinding category=api-extensions
validatingwebhookconfigurations ValidatingWebhookConfiguration category=api-extensions
/apiextensions.k8s.io/v1 apiextensions.v1
customresourcedefinitions CustomResourceDefinition short=crd,crds category=api-extensions
customresourcedefinitions/status CustomResourceDefinition
/scheduling.k8s.io/v1 scheduling.v1
priorityclasses PriorityClass short=pc
/coordination.k8s.io/v1 coordination.v1
leases Lease ns
/node.k8s.io/v1 node.v1
runtimeclasses RuntimeClass
/discovery.k8s.io/v1 discovery.v1
endpointslices EndpointSlice ns
/resource.k8s.io/v1 resource.v1
deviceclasses DeviceClass
resourceclaims ResourceClaim ns
resourceclaims/status ResourceClaim
resourceclaimtemplates ResourceClaimTemplate ns
resourceslices ResourceSlice
/flowcontrol.apiserver.k8s.io/v1 flowcontrol.v1
flowschemas FlowSchema
flowschemas/status FlowSchema
prioritylevelconfigurations PriorityLevelConfiguration
prioritylevelconfigurations/status PriorityLevelConfiguration
`;
