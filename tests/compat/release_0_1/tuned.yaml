apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
podMaxBackoffSeconds: 30
clientConnection: {qps: 100, burst: 150}
leaderElection: {leaderElect: true, resourceName: packing}
profiles:
  - schedulerName: default-scheduler
    percentageOfNodesToScore: 40
    plugins:
      score:
        enabled: [{name: NodeResourcesFit, weight: 4}]
        disabled: [{name: NodeResourcesBalancedAllocation}]
    pluginConfig:
      - {name: NodeResourcesFit, args: {scoringStrategy: {type: MostAllocated}}}
      - {name: PodTopologySpread, args: {defaultingType: List}}
