"""kube-scheduler's pod groups. Imported only with the feature gate GenericWorkload."""
