# web fits on any node. db needs a node label that no node has yet.
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  schedulerName: berth
  containers:
    - name: main
      image: registry.k8s.io/pause:3.10
      resources:
        requests: {cpu: 200m, memory: 256Mi}
---
apiVersion: v1
kind: Pod
metadata: {name: db}
spec:
  schedulerName: berth
  nodeSelector: {example.com/disk: ssd}
  containers:
    - name: main
      image: registry.k8s.io/pause:3.10
      resources:
        requests: {cpu: 200m, memory: 256Mi}
