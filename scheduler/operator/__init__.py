"""Live configuration: file reloads and the SchedulerProfile controller."""
