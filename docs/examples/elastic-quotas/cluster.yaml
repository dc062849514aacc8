# Two teams are guaranteed 4 CPUs each. Research has borrowed 2 more, and shop now wants its share.
apiVersion: v1
kind: Node
metadata: {name: node-1}
status:
  allocatable: {cpu: 12, memory: 32Gi, pods: 110}
---
apiVersion: scheduling.x-k8s.io/v1alpha1
kind: ElasticQuota
metadata: {name: quota, namespace: research}
spec:
  min: {cpu: 4}
  max: {cpu: 6}
---
apiVersion: scheduling.x-k8s.io/v1alpha1
kind: ElasticQuota
metadata: {name: quota, namespace: shop}
spec:
  min: {cpu: 4}
  max: {cpu: 6}
---
apiVersion: v1
kind: Pod
metadata: {name: train-1, namespace: research}
spec:
  nodeName: node-1
  containers: [{name: app, image: app, resources: {requests: {cpu: 4}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: train-2, namespace: research}
spec:
  nodeName: node-1
  priority: -1
  containers: [{name: app, image: app, resources: {requests: {cpu: 2}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop}
spec:
  schedulerName: berth
  containers: [{name: app, image: app, resources: {requests: {cpu: 4}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: report, namespace: shop}
spec:
  schedulerName: berth
  containers: [{name: app, image: app, resources: {requests: {cpu: 3}}}]
