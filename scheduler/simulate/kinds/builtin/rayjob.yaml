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
  leavesOut: [the submitter's wait for the cluster, its part in the gang, the submitter of SidecarMode]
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
  - name: submitter
    when: not done and default(spec.submissionMode, 'K8sJobMode') == 'K8sJobMode' and not spec.submitterPodTemplate
    job: *job
    patches:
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
    spec: ${spec.rayClusterSpec}
  scale:
  - {each: spec.rayClusterSpec.workerGroupSpecs, name: "${item.groupName}", field: item.replicas}
  findings:
  - when: spec.submissionMode == 'SidecarMode' and not stored
    message: the submitter container that SidecarMode adds to its head pod is not simulated
  - when: spec.managedBy not in ['', 'ray.io/kuberay-operator'] and spec.managedBy != null
    message: spec.managedBy leaves its pods to another controller; they are simulated as if they ran here
