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
  leavesOut: [default topology spreading]
  let:
    group: spec.leaderWorkerTemplate
    size: default(group.size, 1)
    topology: metadata.annotations['leaderworkerset.sigs.k8s.io/exclusive-topology']
    subgroupTopology: metadata.annotations['leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology']
    subgroupSize: group.subGroupPolicy.subGroupSize
    # If the subgroups do not divide the group, they divide its workers.
    extraLeader: 1 if subgroupSize and size % subgroupSize else 0
    subgroups: max((size - extraLeader) // subgroupSize, 1) if subgroupSize else 1
  roles:
  - name: leader-${index}
    copies: spec.replicas
    let:
      groupIndex: index
      subgroup: 0 if subgroupSize and group.subGroupPolicy.subGroupPolicyType != 'LeaderExcluded' else null
      groupKey: &group-key sha1(metadata.namespace, '/', metadata.name, '-', groupIndex)
      subgroupKey: &subgroup-key null if subgroup == null else sha1(metadata.name, '-', groupIndex, '/', subgroup)
    template: group.leaderTemplate or group.workerTemplate
    claims: group.volumeClaimTemplates
    owner: {apiVersion: apps/v1, kind: StatefulSet, name: "${metadata.name}"}
    podName: ${metadata.name}
    firstIndex: index
    restart: {group: "${index}"}
    indexLabels: [apps.kubernetes.io/pod-index]
    labels:
      leaderworkerset.sigs.k8s.io/name: ${metadata.name}
      leaderworkerset.sigs.k8s.io/group-index: ${index}
      leaderworkerset.sigs.k8s.io/worker-index: "0"
    patches: &patches
    - metadata:
        labels:
          leaderworkerset.sigs.k8s.io/group-key: ${groupKey}
          leaderworkerset.sigs.k8s.io/subgroup-key: ${subgroupKey}
          leaderworkerset.sigs.k8s.io/subgroup-index: ${subgroup}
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
    - when: subgroupTopology and subgroupKey
      spec:
        affinity:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: ${subgroupTopology}
              labelSelector:
                matchExpressions:
                - {key: leaderworkerset.sigs.k8s.io/subgroup-key, operator: In, values: ["${subgroupKey}"]}
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: ${subgroupTopology}
              labelSelector:
                matchExpressions:
                - {key: leaderworkerset.sigs.k8s.io/subgroup-key, operator: Exists}
                - {key: leaderworkerset.sigs.k8s.io/subgroup-key, operator: NotIn, values: ["${subgroupKey}"]}
  - name: workers-${index}
    when: size > 1
    copies: default(spec.replicas, 1) * subgroups
    let:
      groupIndex: index // subgroups
      subgroup: index % subgroups if subgroupSize else null
      groupKey: *group-key
      subgroupKey: *subgroup-key
      first: max(subgroup * subgroupSize + extraLeader, 1) if subgroupSize else 1
      end: (subgroup + 1) * subgroupSize + extraLeader if subgroupSize else size
    template: group.workerTemplate
    replicas: min(end, size) - first
    claims: group.volumeClaimTemplates
    owner: {apiVersion: apps/v1, kind: StatefulSet, name: "${metadata.name}-${groupIndex}"}
    podName: ${metadata.name}-${groupIndex}
    firstIndex: first
    after: {role: "leader-${groupIndex}", when: spec.startupPolicy == 'LeaderReady'}
    restart:
      group: ${groupIndex}
      when: group.restartPolicy not in ['None', 'Default']
    indexLabels: [apps.kubernetes.io/pod-index, leaderworkerset.sigs.k8s.io/worker-index]
    labels:
      leaderworkerset.sigs.k8s.io/name: ${metadata.name}
      leaderworkerset.sigs.k8s.io/group-index: ${groupIndex}
      leaderworkerset.sigs.k8s.io/subgroup-index: ${subgroup}
    patches: *patches
  gangs:
  - api: Volcano
    when: pod.spec.schedulerName == 'volcano'
    name: ${metadata.name}-${groupIndex}
    annotations:
      volcano.sh/task-topology-affinity: ${metadata.annotations['volcano.sh/task-topology-affinity']}
      volcano.sh/task-topology-anti-affinity: ${metadata.annotations['volcano.sh/task-topology-anti-affinity']}
      volcano.sh/task-topology-task-order: ${metadata.annotations['volcano.sh/task-topology-task-order']}
      volcano.sh/sla-waiting-time: ${metadata.annotations['volcano.sh/sla-waiting-time']}
      volcano.sh/preemptable: ${metadata.annotations['volcano.sh/preemptable']}
    spec:
      # minResources covers the whole group in both cases.
      minMember: ${1 if spec.startupPolicy == 'LeaderReady' else size}
      queue: ${metadata.annotations['scheduling.volcano.sh/queue-name']}
  scale:
  - field: spec.replicas
  - {name: size, field: spec.leaderWorkerTemplate.size}
