# Room for three workers, but for at most two in one rack.
apiVersion: v1
kind: Node
metadata:
  name: a1
  labels: {example.com/rack: a}
status:
  allocatable: {cpu: "8", memory: 32Gi, pods: "110"}
---
apiVersion: v1
kind: Node
metadata:
  name: b1
  labels: {example.com/rack: b}
status:
  allocatable: {cpu: "4", memory: 16Gi, pods: "110"}
---
apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata:
  name: train
spec:
  schedulingPolicy:
    gang: {minCount: 3}
  schedulingConstraints:
    topology:
    - key: example.com/rack
---
apiVersion: batch/v1
kind: Job
metadata:
  name: train
spec:
  parallelism: 3
  template:
    spec:
      schedulerName: berth
      schedulingGroup: {podGroupName: train}
      restartPolicy: Never
      containers:
      - name: main
        image: registry.k8s.io/pause:3.10
        resources:
          requests: {cpu: "4"}
