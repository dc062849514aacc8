# Two GPU nodes. In a real cluster, the driver publishes the ResourceSlices and its chart installs the DeviceClass.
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
