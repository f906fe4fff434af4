# PostgreSQL under Patroni on three machines. A commit returns once it is on the disks of two.
# It runs as processes. Each machine needs Debian's packages patroni and postgresql, and the user patroni with an id of 1000 or more.
# The Secret patroni must have the passwords superuser, replication and api.
apiVersion: v1
kind: Namespace
metadata: { name: patroni }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: patroni, namespace: patroni }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: patroni, namespace: patroni }
rules:
  - {
      apiGroups: [""],
      resources: [endpoints],
      verbs: [get, list, watch, create, patch, update, delete, deletecollection],
    }
  - { apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch] }
  # Patroni creates the Service db-config.
  - { apiGroups: [""], resources: [services], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: patroni, namespace: patroni }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: patroni }
subjects: [{ kind: ServiceAccount, name: patroni, namespace: patroni }]
---
# No selector: the primary takes the leader's lock and becomes the endpoint in one write.
apiVersion: v1
kind: Service
metadata: { name: db, namespace: patroni }
spec:
  ports: [{ name: postgres, port: 5432 }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: patroni, namespace: patroni }
data:
  patroni.yaml: |
    scope: db
    kubernetes:
      labels: { app.kubernetes.io/name: patroni }
      use_endpoints: true
      ports: [{ name: postgres, port: 15432 }]
    # Read at the first start only. Later, use `patronictl edit-config`.
    bootstrap:
      dcs:
        synchronous_mode: true
        # Without a standby, commits wait.
        synchronous_mode_strict: true
        # The primary outlasts an outage of the API, as long as it reaches all members.
        failsafe_mode: true
        ttl: 20
        loop_wait: 2
        retry_timeout: 9
        postgresql:
          use_pg_rewind: true
          parameters:
            # Commits wait this long for a dead standby, before the other one takes its place.
            wal_sender_timeout: 10s
            # A machine that stays away must not fill the disks of the others.
            max_slot_wal_keep_size: 4GB
      initdb: [data-checksums, { encoding: UTF8 }, { locale: C.UTF-8 }]
    postgresql:
      data_dir: /patroni/data/pg
      pgpass: /patroni/run/pgpass
      use_unix_socket: true
      basebackup: [{ checkpoint: fast }]
      parameters:
        unix_socket_directories: /patroni/run
        unix_socket_permissions: "0700"
      pg_hba:
        - local all all trust
        - host all all all scram-sha-256
        - host replication replicator all scram-sha-256
    # An old primary cannot commit without its standby, so its machine need not be reset.
    watchdog: { mode: "off" }
  start.sh: |
    # The version that wrote the data, or else the newest one.
    version=$(cat /patroni/data/pg/PG_VERSION 2>/dev/null || ls -v /usr/lib/postgresql | tail -n 1)
    export PATRONI_POSTGRESQL_BIN_DIR=/usr/lib/postgresql/$version/bin
    exec patroni /patroni/config/patroni.yaml
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: db, namespace: patroni }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: patroni }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db, namespace: patroni }
spec:
  replicas: 3
  serviceName: db
  # After an outage, the member with the newest rows must not wait for the others to be ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: patroni }
  template:
    metadata:
      labels: { app.kubernetes.io/name: patroni, cluster-name: db }
      annotations:
        # Other processes of the namespace could read the files and passwords of its default user.
        revoada.dev/process: '{"user": "patroni"}'
    spec:
      serviceAccountName: patroni
      automountServiceAccountToken: true
      enableServiceLinks: false
      # Only these nodes serve the API.
      nodeSelector: { node-role.kubernetes.io/control-plane: "" }
      containers:
        - name: patroni
          command: [sh, -e, /patroni/config/start.sh]
          # Host ports also keep the members on different machines.
          ports:
            - { name: postgres, containerPort: 15432, hostPort: 15432 }
            - { name: api, containerPort: 18008, hostPort: 18008 }
          env:
            - { name: ADDRESS, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
            # The API server of its own machine: a watch on another would hang when that machine dies.
            - { name: KUBERNETES_SERVICE_HOST, value: $(ADDRESS) }
            - { name: KUBERNETES_SERVICE_PORT, value: "6443" }
            - { name: PATRONI_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: PATRONI_KUBERNETES_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: PATRONI_KUBERNETES_POD_IP, value: $(ADDRESS) }
            - { name: PATRONI_POSTGRESQL_LISTEN, value: "$(ADDRESS):15432" }
            - { name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(ADDRESS):15432" }
            - { name: PATRONI_RESTAPI_LISTEN, value: "$(ADDRESS):18008" }
            - { name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(ADDRESS):18008" }
            - { name: PATRONI_RESTAPI_USERNAME, value: patroni }
            - { name: PATRONI_RESTAPI_PASSWORD, valueFrom: { secretKeyRef: { name: patroni, key: api } } }
            - { name: PATRONI_SUPERUSER_USERNAME, value: postgres }
            - { name: PATRONI_SUPERUSER_PASSWORD, valueFrom: { secretKeyRef: { name: patroni, key: superuser } } }
            - { name: PATRONI_REPLICATION_USERNAME, value: replicator }
            - { name: PATRONI_REPLICATION_PASSWORD, valueFrom: { secretKeyRef: { name: patroni, key: replication } } }
            - { name: PATRONICTL_CONFIG_FILE, value: /patroni/config/patroni.yaml }
          readinessProbe:
            httpGet: { path: /readiness, port: api }
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests: { cpu: 250m, memory: 512Mi }
          volumeMounts:
            - { name: data, mountPath: /patroni/data }
            - { name: config, mountPath: /patroni/config }
            - { name: run, mountPath: /patroni/run }
      volumes:
        - { name: config, configMap: { name: patroni } }
        - { name: run, emptyDir: { medium: Memory } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        storageClassName: local-path
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
