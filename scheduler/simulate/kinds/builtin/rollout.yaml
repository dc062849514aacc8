apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: argoproj.io
  kind: Rollout
  versions: [v1alpha1]
  shortNames: [ro]
  checkedAgainst:
    operator: argoproj/argo-rollouts
    version: v1.9.1
    files: [rollout/sync.go, utils/replicaset/]
  leavesOut: [canary and blue-green updates, the scaling down of a workloadRef]
  uses:
    source:
      kinds:
      - {apiVersion: apps/v1, kind: Deployment, plural: deployments}
      - {apiVersion: apps/v1, kind: ReplicaSet, plural: replicasets}
      kind: spec.workloadRef.kind
      name: spec.workloadRef.name
  let:
    selector: spec.selector or source.spec.selector
    hash: status.currentPodHash or 'new'
    # The operator does not start a Rollout that is paused or invalid from the beginning.
    isHeld: stored and not status.replicas and has_condition(status.conditions, 'Paused', 'InvalidSpec')
  roles:
  - template: source.spec.template or spec.template
    replicas: 0 if isHeld else spec.replicas
    selector: selector
    owner: {apiVersion: apps/v1, kind: ReplicaSet, name: "${metadata.name}-${hash}"}
    patches:
    - metadata: ${spec.strategy.canary.stableMetadata or spec.strategy.blueGreen.activeMetadata}
    - metadata:
        labels:
          rollouts-pod-template-hash: ${hash}
  # Default topology spreading reads the selector of a pod's ReplicaSet.
  objects:
  - apiVersion: apps/v1
    kind: ReplicaSet
    metadata:
      name: ${metadata.name}-${hash}
    spec:
      selector: ${selector}
  scale:
  - field: spec.replicas
  findings:
  - when: spec.paused and not stored and not status.replicas
    message: a new Rollout starts no pods while it is paused; it is simulated as resumed
  - when: status.stableRS and status.stableRS != status.currentPodHash
    message: the rest of the update that is in progress is not simulated
  - when: spec.workloadRef.scaleDown in ['onsuccess', 'progressively'] and source.spec.replicas != 0
    message: the scaling down of ${spec.workloadRef.name} is not simulated, so its pods stay
