"""Random faults against two replicas on a real control plane. See README.md."""
