apiVersion: v1
kind: Node
metadata: {name: small, labels: {example.com/price: "10"}}
status: {allocatable: {cpu: "2", memory: 4Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: large, labels: {example.com/price: "40"}}
status: {allocatable: {cpu: "8", memory: 16Gi, pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: leaving, deletionTimestamp: "2026-01-01T00:00:00Z"}
spec:
  nodeName: large
  containers: [{name: app, image: registry.example/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: burstable}
spec:
  schedulerName: berth
  containers: [{name: app, image: registry.example/app, resources: {requests: {cpu: "2"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: guaranteed}
spec:
  schedulerName: berth
  containers: [{name: app, image: registry.example/app, resources: {limits: {cpu: "2", memory: 1Gi}}}]
