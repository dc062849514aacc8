# Three workers that need a node each, and must share a rack.
apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: training}
spec:
  minMember: 3
  networkTopology: {mode: hard, highestTierAllowed: 1}
---
apiVersion: batch/v1
kind: Job
metadata: {name: training}
spec:
  parallelism: 3
  template:
    metadata:
      annotations: {scheduling.k8s.io/group-name: training}
    spec:
      schedulerName: volcano
      restartPolicy: Never
      containers:
        - {name: worker, image: registry.example/worker, resources: {limits: {cpu: 8, nvidia.com/gpu: 8}}}
