"""Models of the workload controllers in kube-controller-manager."""
