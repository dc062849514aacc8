# The chart's default configuration. The credentials are those of a pod (../in_pod.py).
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
leaderElection:
  leaderElect: true
  leaseDuration: 15s
  renewDeadline: 10s
  retryPeriod: 2s
  resourceLock: leases
  resourceName: berth
  resourceNamespace: kube-system
clientConnection:
  qps: 1000
percentageOfNodesToScore: 100
profiles:
- schedulerName: berth
