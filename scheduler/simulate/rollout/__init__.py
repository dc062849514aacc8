"""Changes that proceed only as pods become available: workload rollouts and drains."""
