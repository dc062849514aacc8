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
