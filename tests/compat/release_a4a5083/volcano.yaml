apiVersion: v1
kind: Node
metadata: {name: node-1}
status:
  allocatable: {cpu: "8", memory: 32Gi, pods: "110"}
---
apiVersion: v1
kind: Node
metadata: {name: node-2}
status:
  allocatable: {cpu: "8", memory: 32Gi, pods: "110"}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: research}
spec: {weight: 2}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: batch}
spec:
  weight: 1
  capability: {cpu: "12"}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: render}
spec: {queue: batch, minMember: 1}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata:
  name: render-frame-0
  annotations: {scheduling.k8s.io/group-name: render}
spec:
  schedulerName: volcano
  nodeName: node-1
  containers:
  - {name: main, image: render, resources: {requests: {cpu: "4"}}}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata:
  name: render-frame-1
  annotations: {scheduling.k8s.io/group-name: render}
spec:
  schedulerName: volcano
  nodeName: node-1
  containers:
  - {name: main, image: render, resources: {requests: {cpu: "4"}}}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata:
  name: render-frame-2
  annotations: {scheduling.k8s.io/group-name: render}
spec:
  schedulerName: volcano
  nodeName: node-2
  containers:
  - {name: main, image: render, resources: {requests: {cpu: "4"}}}
status: {phase: Running}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: eval}
spec:
  queue: research
  tasks:
  - name: worker
    replicas: 2
    template:
      spec:
        containers:
        - {name: main, image: eval, resources: {requests: {cpu: "500m"}}}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: train}
spec:
  queue: research
  tasks:
  - name: worker
    replicas: 2
    template:
      spec:
        containers:
        - {name: main, image: train, resources: {requests: {cpu: "3"}}}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: sweep}
spec:
  queue: batch
  tasks:
  - name: worker
    replicas: 2
    template:
      spec:
        containers:
        - {name: main, image: sweep, resources: {requests: {cpu: "7"}}}
