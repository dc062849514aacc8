apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
  - schedulerName: default-scheduler
    plugins:
      score:
        disabled: [{name: NodeResourcesFit}, {name: NodeResourcesBalancedAllocation}]
        enabled: [{name: LoadVariationRiskBalancing}]
    pluginConfig:
      - name: LoadVariationRiskBalancing
        args: {safeVarianceSensitivity: 2}
