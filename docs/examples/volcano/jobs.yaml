# A gang that fits.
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
# A gang with room for only one of its two pods, unless the batch queue gives some back.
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
# Exceeds its queue's capability, so its pods are never created.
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
