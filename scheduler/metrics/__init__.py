"""Prometheus metrics: kube-scheduler's, with the same names, labels, buckets and help texts, and Berth's own."""
