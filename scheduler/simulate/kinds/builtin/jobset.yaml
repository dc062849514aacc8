apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: jobset.x-k8s.io
  kind: JobSet
  versions: [v1alpha2]
  checkedAgainst:
    operator: kubernetes-sigs/jobset
    version: v0.12.0
    files: [pkg/controllers/jobset_controller.go, pkg/webhooks/jobset_webhook.go, pkg/webhooks/pod_webhook.go]
  leavesOut: [the wait for Jobs to complete, the restart of all Jobs after one fails, priorities in exclusive placement]
  let:
    claims: collect(spec.volumeClaimPolicies, 'templates')
  suspended: spec.suspend
  finished: has_condition(status.conditions, 'Completed', 'Failed')
  roles:
  - name: ${item.name}
    each: spec.replicatedJobs
    copies: item.replicas
    let:
      job: item.template.spec
      previous: >-
        spec.replicatedJobs[key - 1].name if spec.startupPolicy.startupPolicyOrder == 'InOrder'
        else item.dependsOn[0].name
      jobKey: sha1(metadata.namespace, '/', metadata.name, '-', item.name, '-', index)
      topology: >-
        item.template.metadata.annotations['alpha.jobset.sigs.k8s.io/exclusive-topology']
        or metadata.annotations['alpha.jobset.sigs.k8s.io/exclusive-topology']
      byNodeLabel: >-
        item.template.metadata.annotations['alpha.jobset.sigs.k8s.io/node-selector'] != null
        or metadata.annotations['alpha.jobset.sigs.k8s.io/node-selector'] != null
    template: job.template
    replicas: job.parallelism
    after: {role: "${previous}", when: previous}
    job:
      name: ${metadata.name}-${item.name}-${index}
      completions: default(job.completions, 1 if job.parallelism == null else null)
      indexed: job.completionMode != 'NonIndexed'
      spec:
        backoffLimit: ${job.backoffLimit}
        backoffLimitPerIndex: ${job.backoffLimitPerIndex}
        podFailurePolicy: ${job.podFailurePolicy}
      restarted: spec.failurePolicy.maxRestarts
    labels:
      jobset.sigs.k8s.io/jobset-name: ${metadata.name}
      jobset.sigs.k8s.io/replicatedjob-name: ${item.name}
      jobset.sigs.k8s.io/group-name: ${default(item.groupName, 'default')}
      jobset.sigs.k8s.io/job-index: ${index}
      jobset.sigs.k8s.io/job-key: ${jobKey}
    patches:
    - ifAbsent: true
      spec: {restartPolicy: OnFailure}
    - each: claims
      when: >-
        named(collect(pod.spec.containers, 'volumeMounts'), entry.metadata.name)
        or named(collect(pod.spec.initContainers, 'volumeMounts'), entry.metadata.name)
      spec:
        volumes:
        - name: ${entry.metadata.name}
          persistentVolumeClaim: {claimName: "${entry.metadata.name}-${metadata.name}"}
    # The exclusive placement of other Jobs selects this label, which has the pod's priority.
    - when: not pod.spec.priorityClassName and not byNodeLabel
      metadata:
        labels: {jobset.sigs.k8s.io/priority: "0"}
    # The operator gives these terms to each Job's first pod, and sends the others to that pod's domain.
    - when: topology and not byNodeLabel
      spec:
        affinity:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: ${topology}
              namespaceSelector: {}
              labelSelector:
                matchExpressions:
                - {key: jobset.sigs.k8s.io/job-key, operator: In, values: ["${jobKey}"]}
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: ${topology}
              namespaceSelector: {}
              labelSelector:
                matchExpressions:
                - {key: jobset.sigs.k8s.io/job-key, operator: Exists}
                - {key: jobset.sigs.k8s.io/job-key, operator: NotIn, values: ["${jobKey}"]}
    - when: topology and byNodeLabel
      spec:
        nodeSelector:
          alpha.jobset.sigs.k8s.io/namespaced-job: ${metadata.namespace}_${metadata.name}-${item.name}-${index}
        tolerations:
        - {key: alpha.jobset.sigs.k8s.io/no-schedule, operator: Exists, effect: NoSchedule}
  objects:
  - each: claims
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: ${item.metadata.name}-${metadata.name}
    spec: ${item.spec}
  scale:
  - {each: spec.replicatedJobs, name: "${item.name}", field: item.replicas}
  findings:
  - each: spec.replicatedJobs
    when: len(item.dependsOn) > 1 or item.dependsOn[0].status == 'Complete'
    message: the Jobs of ${item.name} start as soon as ${item.dependsOn[0].name} runs; the rest of dependsOn is not simulated
  - when: spec.managedBy not in ['', 'jobset.sigs.k8s.io/jobset-controller'] and spec.managedBy != null
    message: spec.managedBy leaves its pods to another controller; they are simulated as if they ran here
