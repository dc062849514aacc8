"""LeastStranded, and the plugins of kubernetes-sigs/scheduler-plugins. Of Berth, they import only `scheduler.sdk`."""
