apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: ray.io
  kind: RayJob
  versions: [v1, v1alpha1]
  checkedAgainst:
    operator: ray-project/kuberay
    version: v1.7.0
    files: [ray-operator/controllers/ray/rayjob_controller.go, ray-operator/controllers/ray/common/job.go]
  leavesOut: [the submitter's wait for the cluster, its part in the gang's minResources]
  let:
    done: status.jobDeploymentStatus in ['Complete', 'Failed', 'ValidationFailed']
  suspended: spec.suspend
  finished: done and (spec.shutdownAfterJobFinishes or spec.deletionStrategy or not status.rayClusterName)
  roles:
  - name: submitter
    when: not done and default(spec.submissionMode, 'K8sJobMode') == 'K8sJobMode' and spec.submitterPodTemplate
    template: spec.submitterPodTemplate
    job: &job
      name: ${metadata.name}
      completions: 1
    patches:
    - &labels
      metadata:
        labels:
          ray.io/originated-from-cr-name: ${metadata.name}
          ray.io/originated-from-crd: RayJob
          app.kubernetes.io/created-by: kuberay-operator
    - &gang
      when: >-
        (metadata.labels['volcano.sh/queue-name'] or metadata.labels['volcano.sh/network-topology-mode'] != null)
        and not spec.clusterSelector
      metadata:
        labels:
          volcano.sh/queue-name: ${metadata.labels['volcano.sh/queue-name']}
        annotations:
          scheduling.k8s.io/group-name: ray-${metadata.name}-pg
          volcano.sh/task-spec: submittergroup
      spec: {schedulerName: volcano}
  - name: submitter
    when: not done and default(spec.submissionMode, 'K8sJobMode') == 'K8sJobMode' and not spec.submitterPodTemplate
    job: *job
    patches:
    - *labels
    - *gang
    - spec:
        restartPolicy: Never
        containers:
        - name: ray-job-submitter
          image: ${spec.rayClusterSpec.headGroupSpec.template.spec.containers[0].image}
          resources:
            requests: {cpu: 500m, memory: 200Mi}
            limits: {cpu: "1", memory: 1Gi}
  objects:
  - when: not spec.clusterSelector
    apiVersion: ray.io/v1
    kind: RayCluster
    metadata:
      name: ${status.rayClusterName or metadata.name}
      labels: ${metadata.labels}
      annotations:
        ray.io/job-submission-mode: ${spec.submissionMode}
        ray.io/disable-provisioned-head-restart: ${spec.submissionMode == 'SidecarMode'}
        volcano.sh/task-topology-affinity: ${metadata.annotations['volcano.sh/task-topology-affinity']}
        volcano.sh/task-topology-anti-affinity: ${metadata.annotations['volcano.sh/task-topology-anti-affinity']}
        volcano.sh/task-topology-task-order: ${metadata.annotations['volcano.sh/task-topology-task-order']}
        volcano.sh/sla-waiting-time: ${metadata.annotations['volcano.sh/sla-waiting-time']}
        volcano.sh/preemptable: ${metadata.annotations['volcano.sh/preemptable']}
    spec: ${spec.rayClusterSpec}
  scale:
  - {each: spec.rayClusterSpec.workerGroupSpecs, name: "${item.groupName}", field: item.replicas}
  findings:
  - when: spec.managedBy not in ['', 'ray.io/kuberay-operator'] and spec.managedBy != null
    message: spec.managedBy leaves its pods to another controller; they are simulated as if they ran here
