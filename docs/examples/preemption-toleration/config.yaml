apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
  - schedulerName: berth
    plugins:
      postFilter:
        enabled: [{name: PreemptionToleration}]
        disabled: [{name: DefaultPreemption}]
