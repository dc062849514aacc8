# A node with two cards of 16,000 MiB, and three pods that each ask for 10,000. The node's total would hold all three.
apiVersion: v1
kind: Node
metadata:
  name: gpu-1
  annotations:
    volcano.sh/node-vgpu-register: "GPU-a,10,16000,NVIDIA-T4,true,hami-core:GPU-b,10,16000,NVIDIA-T4,true,hami-core:"
status:
  allocatable:
    {cpu: 8, memory: 32Gi, pods: 110, volcano.sh/vgpu-number: 20, volcano.sh/vgpu-memory: 32000, volcano.sh/vgpu-cores: 200}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: inference}
spec:
  replicas: 3
  selector:
    matchLabels: {app: inference}
  template:
    metadata:
      labels: {app: inference}
    spec:
      schedulerName: volcano
      containers:
        - name: server
          image: registry.example/server
          resources:
            limits: {volcano.sh/vgpu-number: 1, volcano.sh/vgpu-memory: 10000, volcano.sh/vgpu-cores: 30}
