# Two nodes for berth simulate. Do not apply them to a cluster.
apiVersion: v1
kind: Node
metadata: {name: small}
status:
  allocatable: {cpu: "1", memory: 2Gi, pods: "110"}
---
apiVersion: v1
kind: Node
metadata: {name: large}
status:
  allocatable: {cpu: "4", memory: 8Gi, pods: "110"}
