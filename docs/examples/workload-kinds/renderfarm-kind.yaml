apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: example.com
  kind: RenderFarm
  versions: [v1]
  roles:
    - template: spec.podTemplate
      replicas: spec.renderers
