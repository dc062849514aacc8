"""Compares simulated admission and controllers with kube-apiserver and kube-controller-manager."""
