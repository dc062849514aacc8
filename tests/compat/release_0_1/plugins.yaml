apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
  - plugins:
      multiPoint:
        enabled: [{name: SpareCpu, weight: 2}, {name: Tier, weight: 3}]
    pluginConfig:
      - {name: SpareCpu, args: {spareMillis: 1000}}
