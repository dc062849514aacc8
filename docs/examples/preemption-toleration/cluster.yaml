# A full node. Of its two low-priority pods, only one may be evicted for priority 500.
apiVersion: v1
kind: Node
metadata: {name: node-1}
status:
  allocatable: {cpu: 4, memory: 32Gi, pods: 110}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: protected
  annotations:
    preemption-toleration.scheduling.x-k8s.io/minimum-preemptable-priority: "1000"
    preemption-toleration.scheduling.x-k8s.io/toleration-seconds: "-1"
value: 10
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: batch}
value: 100
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: service}
value: 500
---
apiVersion: v1
kind: Pod
metadata: {name: backup, namespace: default}
spec:
  nodeName: node-1
  priorityClassName: protected
  containers: [{name: app, image: app, resources: {requests: {cpu: 2}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: report, namespace: default}
spec:
  nodeName: node-1
  priorityClassName: batch
  containers: [{name: app, image: app, resources: {requests: {cpu: 2}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: default}
spec:
  schedulerName: berth
  priorityClassName: service
  containers: [{name: app, image: app, resources: {requests: {cpu: 2}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: api, namespace: default}
spec:
  schedulerName: berth
  priorityClassName: service
  containers: [{name: app, image: app, resources: {requests: {cpu: 2}}}]
