"""The client for HTTP scheduler extenders (k8s.io/kube-scheduler/extender/v1)."""
