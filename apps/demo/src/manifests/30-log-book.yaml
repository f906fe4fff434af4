# A pod of a StatefulSet must not run twice: it is replaced once its machine cannot run it any more.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: log-book
  namespace: harbour
spec:
  serviceName: log-book
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: log-book
  template:
    metadata:
      labels:
        app.kubernetes.io/name: log-book
    spec:
      # Runs on a node that also runs a web server. That machine will be lost, so it is not the one whose page is watched.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - { key: kubernetes.io/hostname, operator: NotIn, values: [spared-node] }
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: lighthouse
      containers:
        - name: scribe
          command:
            - node
            - --eval
            - |
              const { appendFileSync } = require("node:fs");
              const file = process.env.FILE ?? "/dev/null";
              setInterval(() => appendFileSync(file, `${process.hrtime.bigint()} ${process.pid}\n`), 10);
          env:
            - name: OWNER
              valueFrom:
                secretKeyRef: { name: log-book, key: owner }
            - name: FILE
              valueFrom:
                configMapKeyRef: { name: log-book, key: file, optional: true }
          resources:
            requests: { cpu: 100m, memory: 64Mi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: tide-table
  namespace: harbour
spec:
  schedule: "17 */6 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        spec:
          restartPolicy: OnFailure
          containers:
            - name: tides
              command: [date, "+next high water: %H:%M"]
              resources:
                requests: { cpu: 10m, memory: 8Mi }
