"""The plugins of kubernetes-sigs/scheduler-plugins. They import nothing of Berth but `scheduler.sdk`."""
