# Traefik as the default ingress controller, on ports 80 and 443 of a LoadBalancer Service.
apiVersion: v1
kind: Namespace
metadata:
  name: traefik
  labels: { pod-security.kubernetes.io/enforce: restricted }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: traefik, namespace: traefik }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: traefik }
rules:
  # A certificate is a Secret in the namespace of its Ingress.
  - { apiGroups: [""], resources: [nodes, secrets, services], verbs: [get, list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch] }
  - { apiGroups: [networking.k8s.io], resources: [ingressclasses, ingresses], verbs: [get, list, watch] }
  - { apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: traefik }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik }
subjects: [{ kind: ServiceAccount, name: traefik, namespace: traefik }]
---
# Masters make a Middleware for each guard of a Compose project. While this role exists, they also add the custom kinds of Traefik that are missing.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: traefik-guards }
rules:
  - { apiGroups: [""], resources: [configmaps], verbs: [get, list, watch] }
  - { apiGroups: [traefik.io], resources: ["*"], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: traefik-guards }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik-guards }
subjects: [{ kind: ServiceAccount, name: traefik, namespace: traefik }]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: traefik
  annotations: { ingressclass.kubernetes.io/is-default-class: "true" }
spec: { controller: traefik.io/ingress-controller }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: traefik, namespace: traefik }
data:
  # Traefik repeats a request only if it could send none of it, so no app gets one twice.
  dynamic.yaml: |
    http:
      middlewares:
        retry:
          retry: { attempts: 4, initialInterval: 100ms }
---
# The next holder of the address has a running pod already.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: traefik, namespace: traefik }
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: traefik }
  # The holder keeps a ready pod, so an update does not move the address.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  template:
    metadata:
      labels: { app.kubernetes.io/name: traefik }
    spec:
      serviceAccountName: traefik
      # Every app is unreachable without it, so a full machine evicts it last.
      priorityClassName: system-cluster-critical
      # More than the two lifecycle timeouts below.
      terminationGracePeriodSeconds: 60
      # Its Service would set variables that begin with TRAEFIK_, as Traefik's settings do.
      enableServiceLinks: false
      # Its token reads all Secrets, which a node that joined as a worker must not.
      nodeSelector: { node-role.kubernetes.io/control-plane: "" }
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: traefik
          image: traefik:v3.8.3
          args:
            - --global.checknewversion=false
            - --global.sendanonymoususage=false
            - --entrypoints.web.address=:8000
            - --entrypoints.web.asdefault=true
            - --entrypoints.websecure.address=:8443
            - --entrypoints.websecure.asdefault=true
            - --entrypoints.websecure.http.tls=true
            # Plain HTTP that no Ingress takes goes to HTTPS. The priority is below that of a default backend.
            - --entrypoints.web.http.redirections.entrypoint.to=:443
            - --entrypoints.web.http.redirections.entrypoint.priority=-2147483649
            - --entrypoints.web.http.redirections.entrypoint.permanent=false
            # This limits a whole upload, however steadily it arrives.
            - --entrypoints.web.transport.respondingtimeouts.readtimeout=12h
            - --entrypoints.websecure.transport.respondingtimeouts.readtimeout=12h
            # A pod that is replaced accepts connections until its node sends it none, then finishes its requests.
            - --entrypoints.web.transport.lifecycle.requestacceptgracetimeout=3s
            - --entrypoints.websecure.transport.lifecycle.requestacceptgracetimeout=3s
            - --entrypoints.web.transport.lifecycle.gracetimeout=50s
            - --entrypoints.websecure.transport.lifecycle.gracetimeout=50s
            - --entrypoints.web.http.middlewares=retry@file
            - --entrypoints.websecure.http.middlewares=retry@file
            - --entrypoints.health.address=:8082
            - --ping.entrypoint=health
            - --log.level=INFO
            - --log.nocolor=true
            - --providers.file.filename=/config/dynamic.yaml
            # A watch fails on a machine that is out of inotify instances, and every route needs this file.
            - --providers.file.watch=false
            # A pod gets its stop signal one second after it has left its Service. Traefik must know by then.
            - --providers.providersthrottleduration=100ms
            # An app without a ready pod answers 503. Clients take a 404 to mean that their files are gone.
            - --providers.kubernetesingress.allowemptyservices=true
            - --providers.kubernetesingress.ingressendpoint.publishedservice=traefik/traefik
            - --providers.kubernetesingress.strictprefixmatching=true
            - --providers.kubernetescrd=true
            - --serverstransport.forwardingtimeouts.dialtimeout=3s
          # By default, client-go watches a dead API server for 45 s, and Traefik keeps using the pods that died with it.
          env:
            - { name: HTTP2_READ_IDLE_TIMEOUT_SECONDS, value: "2" }
            - { name: HTTP2_PING_TIMEOUT_SECONDS, value: "3" }
          ports:
            - { name: web, containerPort: 8000 }
            - { name: websecure, containerPort: 8443 }
            - { name: health, containerPort: 8082 }
          readinessProbe:
            httpGet: { path: /ping, port: health }
            # The ping answers before the first routes are loaded.
            initialDelaySeconds: 2
            successThreshold: 2
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: { path: /ping, port: health }
            failureThreshold: 6
            timeoutSeconds: 5
          resources:
            requests: { cpu: 50m, memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: config, mountPath: /config, readOnly: true }]
      volumes: [{ name: config, configMap: { name: traefik } }]
---
apiVersion: v1
kind: Service
metadata:
  name: traefik
  namespace: traefik
  # While no machine with a public address runs Traefik, those machines pass visitors on to one that does.
  annotations: { revoada.dev/forward-without-local-pod: "true" }
spec:
  type: LoadBalancer
  # Traefik sees the visitor's address.
  externalTrafficPolicy: Local
  selector: { app.kubernetes.io/name: traefik }
  ports:
    - { name: web, port: 80, targetPort: web }
    - { name: websecure, port: 443, targetPort: websecure }
