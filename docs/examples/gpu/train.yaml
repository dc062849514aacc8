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
