# One manifest for each kind that the API stores, with as few optional fields as possible. The test replaces WAY with a name, and OCTET with a digit.
apiVersion: v1
kind: List
items:
  - { apiVersion: v1, kind: Namespace, metadata: { name: WAY } }
  - { apiVersion: v1, kind: ServiceAccount, metadata: { name: robot, namespace: WAY } }
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: settings, namespace: WAY, labels: { a: b } }, data: { rule: "a < b && c" } }
  - { apiVersion: v1, kind: Secret, metadata: { name: password, namespace: WAY }, stringData: { word: sesame } }
  - apiVersion: v1
    kind: Secret
    metadata: { name: token, namespace: WAY, annotations: { kubernetes.io/service-account.name: robot } }
    type: kubernetes.io/service-account-token
  - apiVersion: v1
    kind: Service
    metadata: { name: web, namespace: WAY }
    spec: { type: NodePort, selector: { app: none }, ports: [{ port: 80 }] }
  - { apiVersion: v1, kind: Service, metadata: { name: headless, namespace: WAY }, spec: { clusterIP: None } }
  - apiVersion: v1
    kind: Service
    metadata: { name: outside, namespace: WAY }
    spec: { type: ExternalName, externalName: example.com }
  - apiVersion: v1
    kind: Endpoints
    metadata: { name: by-hand, namespace: WAY }
    subsets: [{ addresses: [{ ip: 192.0.2.1 }], ports: [{ port: 80 }] }]
  - apiVersion: v1
    kind: Event
    metadata: { name: core, namespace: WAY }
    involvedObject: { kind: ConfigMap, namespace: WAY, name: settings }
  - apiVersion: v1
    kind: LimitRange
    metadata: { name: limits, namespace: WAY }
    spec: { limits: [{ type: Container, max: { ephemeral-storage: 1024Mi } }] }
  - { apiVersion: v1, kind: ResourceQuota, metadata: { name: quota, namespace: WAY }, spec: { hard: { services: 3 } } }
  - { apiVersion: v1, kind: Node, metadata: { name: WAY } }
  - apiVersion: v1
    kind: PersistentVolume
    metadata: { name: WAY }
    spec:
      { storageClassName: WAY, capacity: { storage: 1Gi }, accessModes: [ReadWriteOnce], hostPath: { path: /unused } }
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: bound, namespace: WAY }
    spec: { storageClassName: WAY, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: classless, namespace: WAY }
    spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  - apiVersion: v1
    kind: PodTemplate
    metadata: { name: template, namespace: WAY }
    template: &template
      metadata: { labels: { app: idle } }
      spec:
        nodeSelector: { nowhere: "true" }
        containers: [{ name: main, image: idle, resources: { requests: { cpu: 0.5 } } }]
  - apiVersion: v1
    kind: ReplicationController
    metadata: { name: idle, namespace: WAY }
    spec: { replicas: 0, template: *template }
  - { apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: { name: v1.WAY.example.org },
      spec: { group: WAY.example.org, version: v1, groupPriorityMinimum: 1, versionPriority: 1 } }
  - { apiVersion: apps/v1, kind: ControllerRevision, metadata: { name: first, namespace: WAY }, revision: 1, data: { a: b } }
  - apiVersion: apps/v1
    kind: DaemonSet
    metadata: { name: idle, namespace: WAY }
    spec: { selector: &selector { matchLabels: { app: idle } }, template: *template }
  - apiVersion: apps/v1
    kind: Deployment
    metadata: { name: scaled, namespace: WAY }
    spec:
      selector: { matchLabels: { app: scaled } }
      template: { <<: *template, metadata: { labels: { app: scaled } } }
  - apiVersion: apps/v1
    kind: ReplicaSet
    metadata: { name: idle, namespace: WAY }
    spec: { replicas: 0, selector: *selector, template: *template }
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: { name: idle, namespace: WAY }
    spec:
      replicas: 0
      selector: *selector
      template: *template
      volumeClaimTemplates:
        - { metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }
  - apiVersion: events.k8s.io/v1
    kind: Event
    metadata: { name: grouped, namespace: WAY }
    regarding: { kind: ConfigMap, namespace: WAY, name: settings }
    eventTime: "2100-01-01T00:00:00.000000Z"
    type: Normal
    action: Read
    reason: Read
    reportingController: example.com/reader
    reportingInstance: one
  - apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: { name: second, namespace: WAY }
    spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: apps/v1, kind: ReplicaSet, name: idle } }
  - apiVersion: autoscaling/v1
    kind: HorizontalPodAutoscaler
    metadata: { name: first, namespace: WAY }
    spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: apps/v1, kind: StatefulSet, name: idle } }
  - apiVersion: batch/v1
    kind: Job
    metadata: { name: held, namespace: WAY }
    spec: &job { suspend: true, template: { spec: { restartPolicy: Never, containers: [{ name: main, image: idle }] } } }
  - apiVersion: batch/v1
    kind: CronJob
    metadata: { name: held, namespace: WAY }
    spec: { suspend: true, schedule: "@yearly", jobTemplate: { spec: *job } }
  - apiVersion: certificates.k8s.io/v1
    kind: CertificateSigningRequest
    metadata: { name: WAY }
    spec:
      signerName: kubernetes.io/kube-apiserver-client
      usages: [client auth]
      request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlISk1IRUNBUUF3RHpFTk1Bc0dBMVVFQXd3RVlXNXVZVEJaTUJNR0J5cUdTTTQ5QWdFR0NDcUdTTTQ5QXdFSApBMElBQkg2eWJzKzQzdWl6Q1hqengzbkRQVW1UclozTkRDK1BzZ3gyc3ozcnZuM0RGam1pdS9DT2hsL3BOcnRQCnVYVE5TeG1GMXRURkMzSitqbGZHaURjY0R2K2dBREFLQmdncWhrak9QUVFEQWdOSUFEQkZBaUI2dHhuaVVaVmsKMzBiZ0JtemgvUnVnWEhKZWE3cUNkbWx2Y3JLdzBDbFlCd0loQUxnTzB3MjFRbFR4T3BjVkJDeXppelBDdGRrQgpEQ0VxMEp5QUhZVVM3UXNjCi0tLS0tRU5EIENFUlRJRklDQVRFIFJFUVVFU1QtLS0tLQo=
  - apiVersion: networking.k8s.io/v1
    kind: IngressClass
    metadata: { name: WAY }
    spec: { controller: example.com/proxy }
  - apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: { name: web, namespace: WAY }
    spec: { defaultBackend: { service: { name: web, port: { number: 80 } } } }
  - apiVersion: networking.k8s.io/v1
    kind: IPAddress
    metadata: { name: 203.0.OCTET.0 }
    spec: { parentRef: { group: example.com, resource: lamps, name: lamp } }
  - { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: closed, namespace: WAY }, spec: { egress: [{}] } }
  - { apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, metadata: { name: WAY }, spec: { cidrs: [203.0.OCTET.0/24] } }
  - apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: { name: idle, namespace: WAY }
    spec: { minAvailable: 1, selector: *selector }
  # Charts often give a namespace to a kind that has none.
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata: { name: WAY-part, namespace: WAY, labels: { part-of: WAY } }
    rules: [{ apiGroups: [""], resources: [nodes], verbs: [list] }]
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata: { name: WAY }
    aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part-of: WAY } }] }
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata: { name: WAY }
    roleRef: { kind: ClusterRole, name: WAY }
    subjects: [{ kind: ServiceAccount, namespace: WAY, name: robot }]
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: Role
    metadata: { name: reader, namespace: WAY }
    rules: [{ apiGroups: [""], resources: [configmaps], verbs: [list] }]
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: { name: reader, namespace: WAY }
    roleRef: { kind: Role, name: reader }
    subjects: [{ kind: ServiceAccount, name: robot }, { kind: User, name: anna }]
  - { apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: { name: WAY }, spec: {} }
  - { apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: { name: WAY }, spec: { drivers: [] } }
  - { apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: { name: room, namespace: WAY }, storageClassName: WAY }
  - { apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { name: WAY }, provisioner: example.com/disks }
  - apiVersion: storage.k8s.io/v1
    kind: VolumeAttachment
    metadata: { name: WAY }
    spec:
      attacher: WAY
      nodeName: WAY
      source: { inlineVolumeSpec: { accessModes: [ReadWriteOnce], csi: { driver: WAY, volumeHandle: one } } }
  - { apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, metadata: { name: WAY }, driverName: WAY, parameters: { a: b } }
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata: { name: WAY }
    spec:
      matchConstraints: &lamps
        resourceRules: [{ apiGroups: [WAY.example.com], apiVersions: [v1], operations: [CREATE], resources: [lamps] }]
      validations: [{ expression: "object.metadata.name != 'forbidden'" }]
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicyBinding
    metadata: { name: WAY }
    spec: { policyName: WAY, validationActions: [Deny] }
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata: { name: WAY }
    spec:
      matchConstraints: *lamps
      reinvocationPolicy: Never
      mutations:
        - patchType: JSONPatch
          jsonPatch: { expression: "[JSONPatch{op: 'add', path: '/spec/room', value: 'hall'}]" }
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata: { name: WAY }
    spec: { policyName: WAY }
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingWebhookConfiguration
    metadata: { name: WAY }
    webhooks: &webhooks
      - name: hook.example.com
        sideEffects: None
        admissionReviewVersions: [v1]
        clientConfig: { service: { namespace: WAY, name: web } }
        rules: [{ apiGroups: [WAY.example.com], apiVersions: [v1], operations: [DELETE], resources: [lamps] }]
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingWebhookConfiguration
    metadata: { name: WAY }
    webhooks: *webhooks
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: { name: lamps.WAY.example.com }
    spec:
      group: WAY.example.com
      scope: Namespaced
      names: { kind: Lamp, plural: lamps }
      versions:
        - name: v1
          served: true
          storage: true
          schema:
            openAPIV3Schema:
              type: object
              properties:
                spec: { type: object, properties: { watts: { type: integer, default: 40 }, room: { type: string } } }
  - { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: { name: WAY }, value: 7 }
  - { apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: { name: lock, namespace: WAY } }
  - { apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: { name: WAY }, handler: other }
  - apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    metadata: { name: by-hand, namespace: WAY }
    addressType: IPv4
    endpoints: [{ addresses: [192.0.2.1] }]
    ports: [{ port: 80 }]
  - { apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: { name: WAY }, spec: {} }
  - apiVersion: resource.k8s.io/v1
    kind: ResourceClaim
    metadata: { name: device, namespace: WAY }
    spec: &devices { devices: { requests: [{ name: one, exactly: { deviceClassName: WAY } }] } }
  - { apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: { name: device, namespace: WAY }, spec: { spec: *devices } }
  - apiVersion: resource.k8s.io/v1
    kind: ResourceSlice
    metadata: { name: WAY }
    spec: { driver: example.com, allNodes: true, pool: { name: one, generation: 1, resourceSliceCount: 1 } }
  - apiVersion: flowcontrol.apiserver.k8s.io/v1
    kind: FlowSchema
    metadata: { name: WAY }
    spec: { priorityLevelConfiguration: { name: WAY } }
  - apiVersion: flowcontrol.apiserver.k8s.io/v1
    kind: PriorityLevelConfiguration
    metadata: { name: WAY }
    spec: { type: Limited, limited: { limitResponse: { type: Reject } } }
  - apiVersion: v1
    kind: Pod
    metadata: { name: reader, namespace: WAY }
    spec:
      serviceAccountName: robot
      automountServiceAccountToken: true
      priorityClassName: WAY
      terminationGracePeriodSeconds: 1
      volumes: [{ name: password, secret: { secretName: password } }]
      containers:
        - name: main
          command: [sleep, "600"]
          envFrom: [{ configMapRef: { name: settings } }]
          volumeMounts: [{ name: password, mountPath: /password }]
