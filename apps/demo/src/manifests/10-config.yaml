# What the lighthouse shows and the log book keeps.
apiVersion: v1
kind: ConfigMap
metadata:
  name: lighthouse
  namespace: harbour
data:
  flash-interval: "15s"
  sectors.json: |
    {"white": [0, 120], "red": [120, 240], "green": [240, 360]}
---
apiVersion: v1
kind: Secret
metadata:
  name: log-book
  namespace: harbour
type: Opaque
stringData:
  owner: harbour-master
