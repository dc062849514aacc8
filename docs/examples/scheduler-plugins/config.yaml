# berth simulate -f docs/examples/scheduler-plugins -o wide
# Guaranteed pods go first. They prefer small and cheap nodes, and nodes that other pods are leaving.
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
  - schedulerName: berth
    plugins:
      multiPoint:
        enabled:
          - {name: QOSSort}
          - {name: NodeResourcesAllocatable, weight: 3}
          - {name: NodeMetadata, weight: 2}
          - {name: PodState}
        disabled:
          - {name: PrioritySort}
    pluginConfig:
      - name: NodeResourcesAllocatable
        args: {mode: Least}
      - name: NodeMetadata
        args: {metadataKey: example.com/price, metadataSource: Label, metadataType: Number, scoringStrategy: Lowest}
