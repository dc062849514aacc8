# For a real cluster in which Berth runs: kubectl apply -f docs/examples/real-cluster.yaml
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector:
    app: web
  ports:
    - port: 80
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 4
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      # This line is what it takes.
      schedulerName: berth
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: web
      containers:
        - name: web
          image: nginx:1.29
          ports:
            - containerPort: 80
          resources:
            requests:
              cpu: 100m
              memory: 64Mi
---
# A Pod that no node has room for: kubectl describe pod huge shows the reasons that Berth gives.
apiVersion: v1
kind: Pod
metadata:
  name: huge
spec:
  schedulerName: berth
  containers:
    - name: huge
      image: busybox:1.37
      command: [sleep, infinity]
      resources:
        requests:
          cpu: "1000"
