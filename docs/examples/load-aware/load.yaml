apiVersion: metrics.k8s.io/v1beta1
kind: NodeMetrics
metadata: {name: idle}
usage: {cpu: 200m, memory: 1Gi}
---
apiVersion: metrics.k8s.io/v1beta1
kind: NodeMetrics
metadata: {name: warm}
usage: {cpu: 2000m, memory: 12Gi}
---
apiVersion: metrics.k8s.io/v1beta1
kind: NodeMetrics
metadata: {name: hot}
usage: {cpu: 6400m, memory: 20Gi}
