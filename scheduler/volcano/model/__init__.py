"""Resources, tasks, jobs and queues as a session sees them."""
