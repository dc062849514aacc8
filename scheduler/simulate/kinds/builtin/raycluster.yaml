apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: ray.io
  kind: RayCluster
  versions: [v1, v1alpha1]
  checkedAgainst:
    operator: ray-project/kuberay
    version: v1.7.0
    files:
    - ray-operator/controllers/ray/common/pod.go
    - ray-operator/controllers/ray/utils/util.go
    - ray-operator/controllers/ray/batchscheduler/
  leavesOut: [autoscaling, the restart of all hosts of a replica after one eviction]
  let:
    topologyMode: metadata.labels['volcano.sh/network-topology-mode']
    tier: metadata.labels['volcano.sh/network-topology-highest-tier-allowed']
    otherScheduler: >-
      'YuniKorn' if metadata.labels['yunikorn.apache.org/app-id'] or metadata.labels['yunikorn.apache.org/queue']
      else 'KAI Scheduler' if metadata.labels['kai.scheduler/queue'] else null
  suspended: spec.suspend
  roles:
  - name: head
    template: spec.headGroupSpec.template
    recreates: metadata.annotations['ray.io/disable-provisioned-head-restart'] != 'true'
    labels:
      ray.io/cluster: ${metadata.name}
      ray.io/node-type: head
    patches:
    - metadata:
        labels: ${spec.headGroupSpec.labels}
    - metadata:
        labels: {ray.io/group: headgroup}
    - ifAbsent: true
      metadata:
        labels:
          ray.io/identifier: ${metadata.name}-head
          <<: &common
            ray.io/is-ray-node: "yes"
            app.kubernetes.io/name: kuberay
            app.kubernetes.io/created-by: kuberay-operator
    - &metrics-port
      when: pod.spec.hostNetwork
      ifAbsent: true
      spec:
        containers:
        - name: ${pod.spec.containers[0].name}
          ports: [{name: metrics, containerPort: 8080}]
    # KubeRay sets this label on a RayJob's cluster, and the description of RayJob sets the annotation.
    - when: >-
        (metadata.labels['ray.io/job-submission-mode'] or metadata.annotations['ray.io/job-submission-mode'])
        == 'SidecarMode'
      ifAbsent: true
      spec:
        containers:
        - name: ray-job-submitter
          image: ${pod.spec.containers[0].image}
          resources:
            requests: {cpu: 500m, memory: 200Mi}
            limits: {cpu: "1", memory: 1Gi}
    - when: spec.enableInTreeAutoscaling and spec.autoscalerOptions.resources == null
      spec:
        containers:
        - name: autoscaler
          image: ${pod.spec.containers[0].image}
          resources:
            limits: {cpu: 500m, memory: 512Mi}
    - when: spec.enableInTreeAutoscaling and spec.autoscalerOptions.resources != null
      spec:
        containers:
        - name: autoscaler
          image: ${pod.spec.containers[0].image}
          resources: ${spec.autoscalerOptions.resources}
  - name: ${item.groupName}
    each: spec.workerGroupSpecs
    let:
      hosts: 0 if item.suspend else item.numOfHosts or 1
      replicas: min(max(item.replicas, item.minReplicas, 0), item.maxReplicas)
    template: item.template
    replicas: replicas * hosts
    minAvailable: (default(item.minReplicas, 0) if spec.enableInTreeAutoscaling else replicas) * hosts
    podName: ${metadata.name}-${lower(item.groupName)}-worker
    labels:
      ray.io/cluster: ${metadata.name}
      ray.io/node-type: worker
      ray.io/group: ${item.groupName}
    patches:
    - metadata:
        labels: ${item.labels}
      spec:
        initContainers:
        - name: wait-gcs-ready
          image: ${pod.spec.containers[0].image}
          resources:
            limits: {cpu: 200m, memory: 256Mi}
    - ifAbsent: true
      metadata:
        labels:
          ray.io/identifier: ${metadata.name}-worker
          <<: *common
    - *metrics-port
  gangs:
  - &volcano
    api: Volcano
    when: topologyMode != null
    name: ray-${metadata.name}-pg
    annotations:
      volcano.sh/task-topology-affinity: ${metadata.annotations['volcano.sh/task-topology-affinity']}
      volcano.sh/task-topology-anti-affinity: ${metadata.annotations['volcano.sh/task-topology-anti-affinity']}
      volcano.sh/task-topology-task-order: ${metadata.annotations['volcano.sh/task-topology-task-order']}
      volcano.sh/sla-waiting-time: ${metadata.annotations['volcano.sh/sla-waiting-time']}
      volcano.sh/preemptable: ${metadata.annotations['volcano.sh/preemptable']}
    spec:
      networkTopology: {mode: "${topologyMode or 'hard'}", highestTierAllowed: "${int(tier)}"}
      <<: &queue
        queue: ${metadata.labels['volcano.sh/queue-name']}
        priorityClassName: ${metadata.labels['ray.io/priority-class-name']}
    patches:
    - metadata:
        labels:
          volcano.sh/queue-name: ${metadata.labels['volcano.sh/queue-name']}
          ray.io/priority-class-name: ${metadata.labels['ray.io/priority-class-name']}
        annotations:
          volcano.sh/task-spec: ${item.groupName or 'headgroup'}
      spec: {schedulerName: volcano}
  - <<: *volcano
    when: >-
      metadata.labels['volcano.sh/queue-name'] or metadata.labels['ray.io/scheduler-name'] == 'volcano'
      or pod.spec.schedulerName == 'volcano'
    spec: *queue
  - api: Coscheduling
    when: metadata.labels['ray.io/gang-scheduling-enabled'] != null and not otherScheduler
    patches:
    - ifAbsent: true
      spec: {schedulerName: scheduler-plugins-scheduler}
  scale:
  - {each: spec.workerGroupSpecs, name: "${item.groupName}", field: item.replicas}
  findings:
  - when: tier != null and topologyMode == null
    type: Note
    message: KubeRay ignores its highest allowed tier without the label volcano.sh/network-topology-mode
  - when: otherScheduler
    message: the gang that ${otherScheduler} forms is not simulated
  - when: spec.enableInTreeAutoscaling
    message: autoscaling is not simulated; try its replica counts with --scale
  - each: spec.workerGroupSpecs
    when: item.replicas > item.maxReplicas or item.replicas < item.minReplicas
    type: Note
    message: minReplicas and maxReplicas override the ${item.replicas} replicas of ${item.groupName}
  - when: spec.managedBy not in ['', 'ray.io/kuberay-operator'] and spec.managedBy != null
    message: spec.managedBy leaves its pods to another controller; they are simulated as if they ran here
