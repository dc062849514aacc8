apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: kubeflow.org
  kind: PyTorchJob
  versions: [v1]
  checkedAgainst:
    operator: kubeflow/training-operator
    version: v1.9.4
    files: [pkg/controller.v1/common/job.go, pkg/controller.v1/common/pod.go, pkg/controller.v1/pytorch/]
  leavesOut: [elastic scaling, failure after an eviction]
  let:
    policy: spec.runPolicy.schedulingPolicy
  suspended: spec.runPolicy.suspend
  finished: has_condition(status.conditions, 'Succeeded', 'Failed')
  roles:
  - name: ${lower(key)}
    each: spec.pytorchReplicaSpecs
    template: item.template
    replicas: item.replicas
    firstIndex: 0
    indexLabels: [training.kubeflow.org/replica-index]
    labels:
      training.kubeflow.org/job-name: ${metadata.name}
      training.kubeflow.org/replica-type: ${lower(key)}
    patches:
    - metadata:
        labels:
          training.kubeflow.org/operator-name: pytorchjob-controller
          training.kubeflow.org/job-role: ${'master' if role == 'master' else null}
    - when: pod.spec.hostNetwork and named(pod.spec.containers, 'pytorch')
      ifAbsent: true
      spec:
        containers:
        - name: pytorch
          ports: [{name: pytorchjob-port, containerPort: 23456}]
    - when: role == 'worker' and (spec.pytorchReplicaSpecs.Master or spec.pytorchReplicaSpecs.master)
      spec:
        initContainers:
        - name: init-pytorch
          image: alpine:3.10
          resources:
            requests: {cpu: 50m, memory: 10Mi}
            limits: {cpu: 100m, memory: 20Mi}
  gangs:
  - api: Volcano
    when: pod.spec.schedulerName == 'volcano' or (policy.queue and not pod.spec.schedulerName)
    minMember: policy.minAvailable
    annotations:
      volcano.sh/task-topology-affinity: ${metadata.annotations['volcano.sh/task-topology-affinity']}
      volcano.sh/task-topology-anti-affinity: ${metadata.annotations['volcano.sh/task-topology-anti-affinity']}
      volcano.sh/task-topology-task-order: ${metadata.annotations['volcano.sh/task-topology-task-order']}
      volcano.sh/sla-waiting-time: ${metadata.annotations['volcano.sh/sla-waiting-time']}
      volcano.sh/preemptable: ${metadata.annotations['volcano.sh/preemptable']}
    spec:
      queue: ${policy.queue}
      priorityClassName: ${policy.priorityClass}
      minResources: ${policy.minResources}
    patches:
    - metadata:
        annotations:
          volcano.sh/task-spec: ${role}
      spec: {schedulerName: volcano}
  - api: Coscheduling
    when: policy != null or pod.spec.schedulerName == 'scheduler-plugins-scheduler'
    minMember: policy.minAvailable
    spec:
      scheduleTimeoutSeconds: ${policy.scheduleTimeoutSeconds}
      minResources: ${policy.minResources}
  scale:
  - {each: spec.pytorchReplicaSpecs, when: lower(key) == 'worker', name: worker, field: item.replicas}
  findings:
  - when: spec.elasticPolicy.metrics
    message: autoscaling is not simulated; try its replica counts with --scale
  - when: spec.runPolicy.managedBy not in ['', 'kubeflow.org/training-operator'] and spec.runPolicy.managedBy != null
    message: spec.runPolicy.managedBy leaves its pods to another controller; they are simulated as if they ran here
