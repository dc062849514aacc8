apiVersion: example.com/v1
kind: RenderFarm
metadata: {name: film}
spec:
  renderers: 2
  podTemplate:
    spec:
      containers:
        - name: renderer
          image: registry.k8s.io/pause:3.10
          resources:
            requests: {cpu: "3"}
