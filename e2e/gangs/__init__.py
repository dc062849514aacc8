"""A differential test of pod groups: Berth against kube-scheduler, step by step, on a real API server."""
