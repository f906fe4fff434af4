apiVersion: v1
kind: Namespace
metadata:
  name: harbour
  labels:
    app.kubernetes.io/part-of: harbour
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: pilot
  namespace: harbour
automountServiceAccountToken: false
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: berths
  namespace: harbour
spec:
  hard:
    requests.cpu: "4"
    requests.memory: 8Gi
    pods: "40"
