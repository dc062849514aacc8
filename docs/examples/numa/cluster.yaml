apiVersion: v1
kind: Node
metadata: {name: worker}
status:
  allocatable: {cpu: "16", memory: 64Gi, pods: "110"}
---
apiVersion: topology.node.k8s.io/v1alpha2
kind: NodeResourceTopology
metadata: {name: worker}
attributes:
- {name: topologyManagerPolicy, value: single-numa-node}
- {name: topologyManagerScope, value: pod}
zones:
- name: node-0
  type: Node
  resources:
  - {name: cpu, capacity: 8, allocatable: 8, available: 8}
  - {name: memory, capacity: 32Gi, allocatable: 32Gi, available: 32Gi}
- name: node-1
  type: Node
  resources:
  - {name: cpu, capacity: 8, allocatable: 8, available: 8}
  - {name: memory, capacity: 32Gi, allocatable: 32Gi, available: 32Gi}
