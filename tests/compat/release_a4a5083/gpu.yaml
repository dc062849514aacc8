apiVersion: v1
kind: Node
metadata: {name: large, labels: {kubernetes.io/hostname: large}}
status: {allocatable: {cpu: "32", memory: 256Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: small, labels: {kubernetes.io/hostname: small}}
status: {allocatable: {cpu: "32", memory: 128Gi, pods: "110"}}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.example.com}
spec:
  selectors:
  - cel: {expression: 'device.driver == "gpu.example.com"'}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: large-gpus}
spec:
  driver: gpu.example.com
  nodeName: large
  pool: {name: large, generation: 1, resourceSliceCount: 1}
  devices:
  - {name: gpu-0, attributes: {model: {string: A100}}, capacity: {memory: {value: 80Gi}}}
  - {name: gpu-1, attributes: {model: {string: A100}}, capacity: {memory: {value: 80Gi}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: small-gpus}
spec:
  driver: gpu.example.com
  nodeName: small
  pool: {name: small, generation: 1, resourceSliceCount: 1}
  devices:
  - {name: gpu-0, attributes: {model: {string: L4}}, capacity: {memory: {value: 24Gi}}}
  - {name: gpu-1, attributes: {model: {string: L4}}, capacity: {memory: {value: 24Gi}}}
  - {name: gpu-2, attributes: {model: {string: L4}}, capacity: {memory: {value: 24Gi}}}
  - {name: gpu-3, attributes: {model: {string: L4}}, capacity: {memory: {value: 24Gi}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: one-l4}
spec:
  spec:
    devices:
      requests:
      - name: gpu
        exactly:
          deviceClassName: gpu.example.com
          selectors:
          - cel: {expression: 'device.attributes["gpu.example.com"].model == "L4"'}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: two-large}
spec:
  spec:
    devices:
      requests:
      - name: gpus
        exactly:
          deviceClassName: gpu.example.com
          count: 2
          selectors:
          - cel: {expression: 'device.capacity["gpu.example.com"].memory.compareTo(quantity("40Gi")) >= 0'}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: serve}
spec:
  replicas: 2
  selector: {matchLabels: {app: serve}}
  template:
    metadata: {labels: {app: serve}}
    spec:
      resourceClaims:
      - {name: gpu, resourceClaimTemplateName: one-l4}
      containers:
      - name: server
        image: registry.example/serve:1
        resources:
          requests: {cpu: "2", memory: 8Gi}
          claims: [{name: gpu}]
---
apiVersion: v1
kind: Pod
metadata: {name: train-1}
spec:
  resourceClaims:
  - {name: gpus, resourceClaimTemplateName: two-large}
  containers:
  - name: trainer
    image: registry.example/train:1
    resources:
      requests: {cpu: "8", memory: 64Gi}
      claims: [{name: gpus}]
---
apiVersion: v1
kind: Pod
metadata: {name: train-2}
spec:
  resourceClaims:
  - {name: gpus, resourceClaimTemplateName: two-large}
  containers:
  - name: trainer
    image: registry.example/train:1
    resources:
      requests: {cpu: "8", memory: 64Gi}
      claims: [{name: gpus}]
