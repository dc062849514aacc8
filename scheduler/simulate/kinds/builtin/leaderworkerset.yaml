apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: leaderworkerset.x-k8s.io
  kind: LeaderWorkerSet
  versions: [v1]
  shortNames: [lws]
  checkedAgainst:
    operator: kubernetes-sigs/lws
    version: v0.10.0
    files:
    - pkg/controllers/leaderworkerset_controller.go
    - pkg/controllers/pod_controller.go
    - pkg/webhooks/pod_webhook.go
    - pkg/schedulerprovider/volcano_provider.go
  leavesOut: [subgroups, the restart of a whole group after one eviction, default topology spreading]
  let:
    group: spec.leaderWorkerTemplate
    size: default(group.size, 1)
    topology: metadata.annotations['leaderworkerset.sigs.k8s.io/exclusive-topology']
  roles:
  - name: leader-${index}
    copies: spec.replicas
    let: &group-key
      groupKey: sha1(metadata.namespace, '/', metadata.name, '-', index)
    template: group.leaderTemplate or group.workerTemplate
    claims: group.volumeClaimTemplates
    owner: {apiVersion: apps/v1, kind: StatefulSet, name: "${metadata.name}"}
    podName: ${metadata.name}
    firstIndex: index
    indexLabels: [apps.kubernetes.io/pod-index]
    labels:
      leaderworkerset.sigs.k8s.io/name: ${metadata.name}
      leaderworkerset.sigs.k8s.io/group-index: ${index}
      leaderworkerset.sigs.k8s.io/worker-index: "0"
    patches: &patches
    - metadata:
        labels:
          leaderworkerset.sigs.k8s.io/group-key: ${groupKey}
    # The operator gives these terms to the leader, and sends the workers to the leader's domain.
    - when: topology
      spec:
        affinity:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: ${topology}
              labelSelector:
                matchExpressions:
                - {key: leaderworkerset.sigs.k8s.io/group-key, operator: In, values: ["${groupKey}"]}
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: ${topology}
              labelSelector:
                matchExpressions:
                - {key: leaderworkerset.sigs.k8s.io/group-key, operator: Exists}
                - {key: leaderworkerset.sigs.k8s.io/group-key, operator: NotIn, values: ["${groupKey}"]}
  - name: workers-${index}
    when: size > 1
    copies: spec.replicas
    let: *group-key
    template: group.workerTemplate
    replicas: size - 1
    claims: group.volumeClaimTemplates
    owner: {apiVersion: apps/v1, kind: StatefulSet, name: "${metadata.name}-${index}"}
    podName: ${metadata.name}-${index}
    firstIndex: 1
    indexLabels: [apps.kubernetes.io/pod-index, leaderworkerset.sigs.k8s.io/worker-index]
    labels:
      leaderworkerset.sigs.k8s.io/name: ${metadata.name}
      leaderworkerset.sigs.k8s.io/group-index: ${index}
    patches: *patches
  gangs:
  - api: Volcano
    when: pod.spec.schedulerName == 'volcano'
    name: ${metadata.name}-${index}
    minMember: 1 if spec.startupPolicy == 'LeaderReady' else size
    spec:
      queue: ${metadata.annotations['scheduling.volcano.sh/queue-name']}
  scale:
  - field: spec.replicas
  - {name: size, field: spec.leaderWorkerTemplate.size}
  findings:
  - when: metadata.annotations['leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology']
    type: HidesPods
    message: the exclusive placement of its subgroups is not simulated
  - when: spec.startupPolicy == 'LeaderReady' and not stored
    message: startupPolicy LeaderReady is not simulated, so its workers start together with their leaders
