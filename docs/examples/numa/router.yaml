apiVersion: apps/v1
kind: Deployment
metadata: {name: router}
spec:
  replicas: 3
  selector: {matchLabels: {app: router}}
  template:
    metadata: {labels: {app: router}}
    spec:
      schedulerName: berth
      containers:
      - name: router
        image: registry.example/router:1
        resources:
          limits: {cpu: "5", memory: 8Gi}
