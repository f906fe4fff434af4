# What both clusters are given, in the namespace `shop`. Objects whose names begin with `failing` are meant to cause warnings.
apiVersion: v1
kind: ConfigMap
metadata: { name: settings, labels: { app: web }, annotations: { example.org/note: a } }
data: { mode: fast }
binaryData: { blob: AAEC }
immutable: true
---
apiVersion: v1
kind: Secret
metadata: { name: password }
type: kubernetes.io/basic-auth
stringData: { password: example }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: robot }
automountServiceAccountToken: true
---
apiVersion: v1
kind: Secret
metadata: { name: robot, annotations: { kubernetes.io/service-account.name: robot } }
type: kubernetes.io/service-account-token
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: reader }
rules: [{ apiGroups: [""], resources: [pods], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: reader }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader }
subjects: [{ kind: ServiceAccount, name: robot }, { kind: User, name: anna }]
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: high }
value: 1000
preemptionPolicy: Never
---
apiVersion: v1
kind: LimitRange
metadata: { name: limits }
spec:
  limits: [{ type: PersistentVolumeClaim, min: { storage: 1Mi }, max: { storage: 1Ti } }]
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: disks }
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Retain
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: { name: disks.example.org }
spec: { attachRequired: false, fsGroupPolicy: File, volumeLifecycleModes: [Persistent] }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: disk }
spec:
  storageClassName: disks
  capacity: { storage: 1Gi }
  accessModes: [ReadWriteOnce]
  hostPath: { path: /var/lib/disk, type: DirectoryOrCreate }
  nodeAffinity:
    required:
      { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [one] }] }] }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: spare }
spec:
  storageClassName: spare
  capacity: { storage: 1Gi }
  accessModes: [ReadWriteMany]
  persistentVolumeReclaimPolicy: Retain
  nfs: { server: 192.0.2.2, path: /spare }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: waiting }
spec:
  {
    storageClassName: disks,
    accessModes: [ReadWriteOnce],
    volumeMode: Filesystem,
    resources: { requests: { storage: 5Gi } },
  }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: failing-claim }
spec: { storageClassName: missing, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  revisionHistoryLimit: 3
  progressDeadlineSeconds: 300
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 1, maxUnavailable: 0% } }
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      serviceAccountName: robot
      priorityClassName: high
      terminationGracePeriodSeconds: 1
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 2000 }
      initContainers: [{ name: prepare, image: revoada.internal/busybox:1, command: ["true"] }]
      containers:
        - name: web
          image: revoada.internal/busybox:1
          imagePullPolicy: IfNotPresent
          command: [httpd, -f, -p, "8080"]
          ports: [{ name: http, containerPort: 8080, protocol: TCP }]
          env:
            - { name: MODE, valueFrom: { configMapKeyRef: { name: settings, key: mode } } }
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          envFrom: [{ prefix: A_, secretRef: { name: password } }]
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 64Mi } }
          readinessProbe: { tcpSocket: { port: http }, periodSeconds: 1, timeoutSeconds: 10, successThreshold: 1 }
          volumeMounts:
            [{ name: settings, mountPath: /settings, readOnly: true }, { name: scratch, mountPath: /scratch }]
      volumes:
        - { name: settings, configMap: { name: settings, defaultMode: 292, items: [{ key: mode, path: mode }] } }
        - { name: scratch, emptyDir: { sizeLimit: 1Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  type: NodePort
  selector: { app: web }
  sessionAffinity: ClientIP
  sessionAffinityConfig: { clientIP: { timeoutSeconds: 60 } }
  ports: [{ name: http, port: 80, targetPort: http, nodePort: 30080, appProtocol: http }]
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec: { clusterIP: None, selector: { app: db }, ports: [{ port: 5432 }] }
---
apiVersion: v1
kind: Service
metadata: { name: unused }
spec:
  { selector: { app: none }, ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv4], ports: [{ port: 53, protocol: UDP }] }
---
apiVersion: v1
kind: Service
metadata: { name: alias }
spec: { type: ExternalName, externalName: shop.example.org }
---
apiVersion: v1
kind: Service
metadata: { name: outside }
spec: { internalTrafficPolicy: Cluster, ports: [{ name: sql, port: 5432 }] }
---
apiVersion: v1
kind: Endpoints
metadata: { name: outside }
subsets: [{ addresses: [{ ip: 192.0.2.2 }], ports: [{ name: sql, port: 5432 }] }]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: { name: edge }
spec: { controller: example.org/edge }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: edge
  tls: [{ hosts: [shop.example.org], secretName: certificate }]
  rules:
    - host: shop.example.org
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: db }
spec:
  podSelector: { matchLabels: { app: db } }
  ingress:
    - from: [{ ipBlock: { cidr: 192.0.2.0/24, except: [192.0.2.128/25] } }]
      ports: [{ port: 5432, endPort: 5433 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow, selector: { matchLabels: { app: web } } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  podManagementPolicy: OrderedReady
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 0 } }
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: db, image: revoada.internal/busybox:1, volumeMounts: [{ name: data, mountPath: /data }] }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { storageClassName: disks, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: logs }
spec:
  updateStrategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 1 } }
  selector: { matchLabels: { app: logs } }
  template:
    metadata: { labels: { app: logs } }
    spec:
      hostNetwork: true
      dnsPolicy: Default
      terminationGracePeriodSeconds: 1
      tolerations: [{ key: example.org/busy, operator: Equal, value: "yes", effect: NoSchedule }]
      containers: [{ name: logs, image: revoada.internal/busybox:1 }]
---
apiVersion: v1
kind: ReplicationController
metadata: { name: old }
spec:
  replicas: 0
  template:
    metadata: { labels: { app: old } }
    spec: { containers: [{ name: old, image: revoada.internal/busybox:1 }] }
---
apiVersion: batch/v1
kind: Job
metadata: { name: migrate }
spec:
  completions: 1
  parallelism: 1
  completionMode: Indexed
  activeDeadlineSeconds: 3000
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: migrate, image: revoada.internal/busybox:1, command: ["true"] }]
---
apiVersion: batch/v1
kind: Job
metadata: { name: failing-job }
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: fail, image: revoada.internal/busybox:1, command: ["false"] }]
---
apiVersion: batch/v1
kind: Job
metadata: { name: later }
spec:
  suspend: true
  template:
    spec:
      restartPolicy: OnFailure
      containers: [{ name: later, image: revoada.internal/busybox:1 }]
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: report }
spec:
  schedule: 0 3 * * *
  timeZone: Etc/UTC
  suspend: true
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: OnFailure
          containers: [{ name: report, image: revoada.internal/busybox:1 }]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: old }
spec:
  scaleTargetRef: { apiVersion: v1, kind: ReplicationController, name: old }
  minReplicas: 1
  maxReplicas: 3
  metrics: [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 50 } } }]
---
apiVersion: v1
kind: Pod
metadata: { name: failing-placement }
spec:
  nodeSelector: { disk: tape }
  topologySpreadConstraints: [{ maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway }]
  containers:
    - name: main
      image: revoada.internal/busybox:1
      livenessProbe: { httpGet: { path: /, port: 80, scheme: HTTP }, failureThreshold: 2 }
      lifecycle: { preStop: { sleep: { seconds: 1 } } }
      securityContext: { capabilities: { drop: [ALL] }, seccompProfile: { type: RuntimeDefault } }
---
apiVersion: v1
kind: Pod
metadata: { name: failing-image }
spec:
  terminationGracePeriodSeconds: 1
  containers: [{ name: main, image: revoada.internal/missing:1, imagePullPolicy: Never }]
---
apiVersion: v1
kind: Pod
metadata: { name: failing-config }
spec:
  terminationGracePeriodSeconds: 1
  containers: [{ name: main, image: revoada.internal/busybox:1, envFrom: [{ configMapRef: { name: missing } }] }]
---
apiVersion: v1
kind: Pod
metadata: { name: failing-volume }
spec:
  terminationGracePeriodSeconds: 1
  containers: [{ name: main, image: revoada.internal/busybox:1, volumeMounts: [{ name: key, mountPath: /key }] }]
  volumes: [{ name: key, secret: { secretName: missing } }]
---
apiVersion: v1
kind: Pod
metadata: { name: gated }
spec:
  schedulingGates: [{ name: example.org/wait }]
  hostname: gated
  hostAliases: [{ ip: 192.0.2.2, hostnames: [nas] }]
  dnsConfig: { nameservers: [192.0.2.1], searches: [example.org], options: [{ name: ndots, value: "2" }] }
  containers: [{ name: main, image: revoada.internal/busybox:1 }]
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: { name: leader }
spec: { holderIdentity: a, leaseDurationSeconds: 15, leaseTransitions: 0 }
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: { name: sandbox }
handler: runsc
---
apiVersion: events.k8s.io/v1
kind: Event
metadata: { name: noted }
eventTime: "2020-01-01T00:00:00.000000Z"
regarding: { apiVersion: v1, kind: ConfigMap, namespace: shop, name: settings }
reportingController: example.org/reader
reportingInstance: a
action: Read
reason: Noted
type: Normal
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: unbound }
spec:
  failurePolicy: Fail
  matchConstraints:
    { resourceRules: [{ apiGroups: [example.org], apiVersions: [v1], operations: [CREATE], resources: [none] }] }
  validations: [{ expression: "true", reason: Invalid }]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: lamps.example.org }
spec:
  group: example.org
  scope: Namespaced
  names: { kind: Lamp, plural: lamps }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        {
          openAPIV3Schema:
            {
              type: object,
              properties: { spec: { type: object, properties: { watts: { type: integer, default: 5 } } } },
            },
        }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: unused }
spec: { policyName: missing, validationActions: [Audit], paramRef: { name: a, parameterNotFoundAction: Allow } }
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: { name: unused }
webhooks:
  - name: unused.example.org
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    clientConfig: { service: { namespace: shop, name: unused, path: /mutate, port: 443 } }
    rules: [{ apiGroups: [example.org], apiVersions: [v1], operations: [CREATE], resources: [none], scope: Cluster }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: lamps, labels: { rbac.authorization.k8s.io/aggregate-to-view: "true" } }
rules: [{ apiGroups: [example.org], resources: [lamps], verbs: [get] }, { nonResourceURLs: [/lamps], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: lamps }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: lamps }
subjects: [{ kind: ServiceAccount, name: robot, namespace: shop }]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: nas }
addressType: IPv4
endpoints: [{ addresses: [192.0.2.2], hostname: nas, nodeName: one, conditions: { ready: true } }]
ports: [{ name: nfs, port: 2049, protocol: TCP }]
---
apiVersion: v1
kind: Service
metadata: { name: balanced }
spec:
  type: LoadBalancer
  loadBalancerClass: example.org/balancer
  allocateLoadBalancerNodePorts: false
  loadBalancerSourceRanges: [192.0.2.0/24]
  ports: [{ port: 8443 }]
---
apiVersion: v1
kind: PodTemplate
metadata: { name: tools }
template:
  spec:
    affinity:
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
          - { weight: 1, podAffinityTerm: { topologyKey: zone, labelSelector: { matchLabels: { app: web } } } }
    containers: [{ name: tools, image: revoada.internal/busybox:1, terminationMessagePolicy: FallbackToLogsOnError }]
    volumes:
      [{ name: token, projected: { sources: [{ serviceAccountToken: { path: token, expirationSeconds: 600 } }] } }]
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttributesClass
metadata: { name: fast }
driverName: disks.example.org
parameters: { iops: "100" }
---
apiVersion: storage.k8s.io/v1
kind: CSIStorageCapacity
metadata: { name: disks }
storageClassName: disks
capacity: 1Ti
---
# Last, because Kubernetes refuses what a quota counts until its controller has seen the quota.
apiVersion: v1
kind: ResourceQuota
metadata: { name: quota }
spec: { hard: { pods: "50", services: "20", requests.storage: 100Gi, count/deployments.apps: "5" } }
