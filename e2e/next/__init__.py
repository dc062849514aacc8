"""The next Kubernetes release: the module of its programs, and cases that both schedulers play on its server."""
