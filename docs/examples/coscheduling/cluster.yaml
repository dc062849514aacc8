# Room for three pods. The gang of four gets none of it, and the gang of two runs.
apiVersion: v1
kind: Node
metadata: {name: node-1}
status:
  allocatable: {cpu: "6", memory: 16Gi, pods: "110"}
---
apiVersion: scheduling.x-k8s.io/v1alpha1
kind: PodGroup
metadata: {name: large}
spec: {minMember: 4}
---
apiVersion: batch/v1
kind: Job
metadata: {name: large}
spec:
  parallelism: 4
  template:
    metadata:
      labels: {scheduling.x-k8s.io/pod-group: large}
    spec:
      schedulerName: berth
      restartPolicy: Never
      containers:
        - name: worker
          image: registry.k8s.io/pause:3.10
          resources:
            requests: {cpu: "2"}
---
apiVersion: scheduling.x-k8s.io/v1alpha1
kind: PodGroup
metadata: {name: small}
spec: {minMember: 2}
---
apiVersion: batch/v1
kind: Job
metadata: {name: small}
spec:
  parallelism: 2
  template:
    metadata:
      labels: {scheduling.x-k8s.io/pod-group: small}
    spec:
      schedulerName: berth
      restartPolicy: Never
      containers:
        - name: worker
          image: registry.k8s.io/pause:3.10
          resources:
            requests: {cpu: "2"}
