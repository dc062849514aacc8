apiVersion: v1
kind: Node
metadata: {name: a, labels: {kubernetes.io/hostname: a, topology.kubernetes.io/zone: east, tier: "1"}}
status: {allocatable: {cpu: "8", memory: 16Gi, pods: "20"}}
---
apiVersion: v1
kind: Node
metadata: {name: b, labels: {kubernetes.io/hostname: b, topology.kubernetes.io/zone: west, tier: "2"}}
status: {allocatable: {cpu: "6", memory: 16Gi, pods: "20"}}
---
apiVersion: v1
kind: Node
metadata: {name: c, labels: {kubernetes.io/hostname: c, topology.kubernetes.io/zone: west, tier: "1"}}
status: {allocatable: {cpu: "2", memory: 16Gi, pods: "20"}}
---
apiVersion: v1
kind: Node
metadata: {name: d, labels: {kubernetes.io/hostname: d, topology.kubernetes.io/zone: east}}
status: {allocatable: {cpu: "4", memory: 16Gi, pods: "20"}}
---
apiVersion: v1
kind: Pod
metadata: {name: batch}
spec: {nodeName: a, containers: [{name: main, image: batch, resources: {requests: {cpu: "4"}}}]}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: high}
value: 100
---
apiVersion: v1
kind: Pod
metadata: {name: preemptor}
spec: {priorityClassName: high, containers: [{name: main, image: db, resources: {requests: {cpu: 6100m}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: too-large}
spec: {containers: [{name: main, image: db, resources: {requests: {cpu: "9"}}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: main, image: web, resources: {requests: {cpu: 400m, memory: 1Gi}}}]}
---
# Release 0.1.0 wrongly omitted default spreading for a Deployment's pods unless a Service selected them.
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
