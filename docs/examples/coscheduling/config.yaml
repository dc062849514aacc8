apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
  - schedulerName: berth
    plugins:
      multiPoint:
        enabled: [{name: Coscheduling}]
      queueSort:
        enabled: [{name: Coscheduling}]
        disabled: [{name: "*"}]
    pluginConfig:
      - name: Coscheduling
        args: {permitWaitingTimeSeconds: 30, podGroupBackoffSeconds: 10}
