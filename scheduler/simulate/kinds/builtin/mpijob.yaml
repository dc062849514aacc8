apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: kubeflow.org
  kind: MPIJob
  versions: [v2beta1]
  checkedAgainst:
    operator: kubeflow/mpi-operator
    version: v0.8.2
    files: [pkg/controller/mpi_job_controller.go, pkg/controller/podgroup.go]
  leavesOut: [training-operator's kubeflow.org/v1 MPIJob]
  let:
    policy: spec.runPolicy.schedulingPolicy
    launcher: spec.mpiReplicaSpecs.Launcher
    worker: spec.mpiReplicaSpecs.Worker
  suspended: spec.runPolicy.suspend
  finished: has_condition(status.conditions, 'Succeeded', 'Failed')
  roles:
  - name: launcher
    template: launcher.template
    after: {role: worker, when: spec.launcherCreationPolicy == 'WaitForWorkersReady'}
    job:
      name: ${metadata.name}-launcher
      completions: 1
      spec: {backoffLimit: "${spec.runPolicy.backoffLimit}"}
    labels:
      training.kubeflow.org/operator-name: mpi-operator
      training.kubeflow.org/job-name: ${metadata.name}
      training.kubeflow.org/job-role: launcher
  - name: worker
    when: worker
    template: worker.template
    replicas: default(worker.replicas, 0)
    firstIndex: 0
    indexLabels: [training.kubeflow.org/replica-index]
    labels:
      training.kubeflow.org/job-name: ${metadata.name}
      training.kubeflow.org/job-role: worker
    patches:
    - metadata:
        labels: {training.kubeflow.org/operator-name: mpi-operator}
  gangs:
  - api: Volcano
    when: >-
      pod.spec.schedulerName == 'volcano' or policy.queue or metadata.annotations['scheduling.volcano.sh/queue-name']
    minMember: policy.minAvailable
    spec:
      queue: ${policy.queue or metadata.annotations['scheduling.volcano.sh/queue-name']}
      priorityClassName: >-
        ${policy.priorityClass or launcher.template.spec.priorityClassName or worker.template.spec.priorityClassName}
      minResources: ${policy.minResources}
    patches:
    - spec: {schedulerName: volcano}
  - api: Coscheduling
    when: policy != null or pod.spec.schedulerName == 'scheduler-plugins-scheduler'
    minMember: policy.minAvailable
    spec:
      scheduleTimeoutSeconds: ${policy.scheduleTimeoutSeconds}
      minResources: ${policy.minResources}
  scale:
  - {when: worker, name: worker, field: worker.replicas}
  findings:
  - when: >-
      spec.launcherCreationPolicy == 'WaitForWorkersReady' and worker.replicas
      and default(policy.minAvailable, worker.replicas + 1) > worker.replicas
      and (worker.template.spec.schedulerName == 'volcano' or policy.queue
      or metadata.annotations['scheduling.volcano.sh/queue-name'])
    type: HidesPods
    message: >-
      its launcher waits for workers whose gang waits for the launcher, which is not simulated; set
      runPolicy.schedulingPolicy.minAvailable to the number of workers
  - when: spec.runPolicy.managedBy not in ['', 'kubeflow.org/mpi-operator'] and spec.runPolicy.managedBy != null
    message: spec.runPolicy.managedBy leaves its pods to another controller; they are simulated as if they ran here
