"""The simulation loop: controllers, schedulers and kubelets take turns until the cluster stops changing."""
