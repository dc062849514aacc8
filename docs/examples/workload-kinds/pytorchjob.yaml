apiVersion: kubeflow.org/v1
kind: PyTorchJob
metadata: {name: train}
spec:
  pytorchReplicaSpecs:
    Master:
      template: &template
        spec:
          containers:
            - name: pytorch
              image: registry.k8s.io/pause:3.10
              resources:
                requests: {cpu: "2"}
    Worker:
      replicas: 2
      template: *template
