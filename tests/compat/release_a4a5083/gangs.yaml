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
  allocatable: {cpu: "8", memory: 32Gi, pods: "110"}
---
apiVersion: v1
kind: Node
metadata:
  name: b2
  labels: {example.com/rack: b}
status:
  allocatable: {cpu: "4", memory: 16Gi, pods: "110"}
---
apiVersion: v1
kind: Pod
metadata:
  name: filler
spec:
  nodeName: b2
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources:
      requests: {cpu: "4"}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: training
value: 1000
---
apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata:
  name: train
spec:
  priorityClassName: training
  schedulingPolicy:
    gang: {minCount: 3}
  schedulingConstraints:
    topology:
    - key: example.com/rack
  disruptionMode:
    all: {}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: train
spec:
  completions: 3
  parallelism: 3
  template:
    spec:
      schedulerName: berth
      priorityClassName: training
      schedulingGroup: {podGroupName: train}
      restartPolicy: Never
      containers:
      - name: main
        image: registry.k8s.io/pause:3.10
        resources:
          requests: {cpu: "4"}
