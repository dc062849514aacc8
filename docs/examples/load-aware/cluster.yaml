apiVersion: v1
kind: Node
metadata: {name: idle}
status:
  capacity: {cpu: "8", memory: 32Gi, pods: "110"}
  allocatable: {cpu: "8", memory: 32Gi, pods: "110"}
---
apiVersion: v1
kind: Node
metadata: {name: warm}
status:
  capacity: {cpu: "8", memory: 32Gi, pods: "110"}
  allocatable: {cpu: "8", memory: 32Gi, pods: "110"}
---
apiVersion: v1
kind: Node
metadata: {name: hot}
status:
  capacity: {cpu: "8", memory: 32Gi, pods: "110"}
  allocatable: {cpu: "8", memory: 32Gi, pods: "110"}
---
apiVersion: v1
kind: Pod
metadata: {name: web-1}
spec:
  containers:
    - name: web
      image: registry.example.com/web:v1
      resources:
        requests: {cpu: 500m, memory: 1Gi}
        limits: {cpu: 500m}
---
apiVersion: v1
kind: Pod
metadata: {name: web-2}
spec:
  containers:
    - name: web
      image: registry.example.com/web:v1
      resources:
        requests: {cpu: 500m, memory: 1Gi}
        limits: {cpu: 500m}
---
apiVersion: v1
kind: Pod
metadata: {name: web-3}
spec:
  containers:
    - name: web
      image: registry.example.com/web:v1
      resources:
        requests: {cpu: 500m, memory: 1Gi}
        limits: {cpu: 500m}
