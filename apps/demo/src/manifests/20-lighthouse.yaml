apiVersion: apps/v1
kind: Deployment
metadata:
  name: lighthouse
  namespace: harbour
  labels: &labels
    app.kubernetes.io/name: lighthouse
    app.kubernetes.io/part-of: harbour
spec:
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: lighthouse
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: pilot
      containers:
        # A command and no image: a process of the machine.
        - name: lamp
          command:
            - node
            - --eval
            - |
              const sectors = JSON.parse(process.env.SECTORS);
              const answer = (request, response) => response.end(JSON.stringify({ from: process.pid, sectors }));
              const server = require("node:http").createServer(answer).listen(process.env.PORT);
              process.on("SIGTERM", () => server.close());
          env:
            - name: SECTORS
              valueFrom:
                configMapKeyRef: { name: lighthouse, key: sectors.json }
          ports:
            - name: http
              containerPort: 8080
          readinessProbe:
            httpGet: { path: /ready, port: http }
            periodSeconds: 1
          resources:
            requests: { cpu: 50m, memory: 64Mi }
            limits: { memory: 256Mi }
---
apiVersion: v1
kind: Service
metadata:
  name: lighthouse
  namespace: harbour
spec:
  selector:
    app.kubernetes.io/name: lighthouse
  ports:
    - name: http
      port: 80
      targetPort: http
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lighthouse
  namespace: harbour
spec:
  minAvailable: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: lighthouse
