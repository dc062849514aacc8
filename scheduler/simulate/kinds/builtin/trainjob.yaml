apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: trainer.kubeflow.org
  kind: TrainJob
  versions: [v1alpha1]
  checkedAgainst:
    operator: kubeflow/trainer
    version: v2.3.0
    files: [pkg/runtime/core/trainingruntime.go, pkg/runtime/framework/plugins/]
  leavesOut: [the order of its Jobs, volumeClaimPolicies, the overrides of releases before v2.2]
  uses:
    runtime:
      kinds:
      - {apiVersion: trainer.kubeflow.org/v1alpha1, kind: ClusterTrainingRuntime, plural: clustertrainingruntimes, namespaced: false}
      - {apiVersion: trainer.kubeflow.org/v1alpha1, kind: TrainingRuntime, plural: trainingruntimes}
      kind: spec.runtimeRef.kind
      name: spec.runtimeRef.name or '(unnamed)'
  let:
    jobSet: runtime.spec.template
    # The last patch that sets an annotation of the JobSet wins.
    annotations: collect(spec.runtimePatches, 'trainingRuntimeSpec', 'template', 'metadata', 'annotations')
    queues: collect(annotations, 'scheduling.volcano.sh/queue-name')
    topologies: collect(annotations, 'alpha.jobset.sigs.k8s.io/exclusive-topology')
    network: runtime.spec.podGroupPolicy.volcano.networkTopology
    mpi: runtime.spec.mlPolicy.mpi
    nodes: default(spec.trainer.numNodes, runtime.spec.mlPolicy.numNodes, 1)
  suspended: spec.suspend
  finished: has_condition(status.conditions, 'Complete', 'Failed')
  roles:
  - name: ${item.name}
    each: jobSet.spec.replicatedJobs
    copies: 1 if item.template.metadata.labels['trainer.kubeflow.org/trainjob-ancestor-step'] else item.replicas
    let:
      jobKey: sha1(metadata.namespace, '/', metadata.name, '-', item.name, '-', index)
      topology: >-
        item.template.metadata.annotations['alpha.jobset.sigs.k8s.io/exclusive-topology']
        or topologies[len(topologies) - 1]
        or jobSet.metadata.annotations['alpha.jobset.sigs.k8s.io/exclusive-topology']
      byNodeLabel: >-
        item.template.metadata.annotations['alpha.jobset.sigs.k8s.io/node-selector'] != null
        or len(collect(annotations, 'alpha.jobset.sigs.k8s.io/node-selector')) > 0
        or jobSet.metadata.annotations['alpha.jobset.sigs.k8s.io/node-selector'] != null
      isTrainer: item.template.metadata.labels['trainer.kubeflow.org/trainjob-ancestor-step'] == 'trainer'
      isMpiNode: mpi != null and item.name == 'node'
      pods: >-
        (max(nodes - 1, 1) if mpi.runLauncherAsNode else nodes) if isMpiNode
        else nodes if isTrainer and mpi == null
        else default(item.template.spec.parallelism, 1)
    template: item.template.spec.template
    replicas: pods
    job:
      name: ${metadata.name}-${item.name}-${index}
      completions: pods
      indexed: true
      spec:
        backoffLimit: ${item.template.spec.backoffLimit}
        backoffLimitPerIndex: ${item.template.spec.backoffLimitPerIndex}
        podFailurePolicy: ${item.template.spec.podFailurePolicy}
      restarted: jobSet.spec.failurePolicy.maxRestarts
    labels:
      jobset.sigs.k8s.io/jobset-name: ${metadata.name}
      jobset.sigs.k8s.io/replicatedjob-name: ${item.name}
      jobset.sigs.k8s.io/group-name: ${default(item.groupName, 'default')}
      jobset.sigs.k8s.io/job-index: ${index}
      jobset.sigs.k8s.io/job-key: ${jobKey}
    patches:
    - ifAbsent: true
      spec: {restartPolicy: OnFailure}
    - each: spec.runtimePatches
      metadata: ${named(entry.trainingRuntimeSpec.template.spec.replicatedJobs, role).template.spec.template.metadata}
      spec: ${named(entry.trainingRuntimeSpec.template.spec.replicatedJobs, role).template.spec.template.spec}
    - each: spec.runtimePatches
      replaceLists: true
      spec:
        affinity: ${named(entry.trainingRuntimeSpec.template.spec.replicatedJobs, role).template.spec.template.spec.affinity}
        tolerations: ${named(entry.trainingRuntimeSpec.template.spec.replicatedJobs, role).template.spec.template.spec.tolerations}
    - when: (isTrainer or (isMpiNode and mpi.runLauncherAsNode)) and named(pod.spec.containers, 'node')
      spec:
        containers:
        - name: node
          image: ${spec.trainer.image}
          resources: ${spec.trainer.resourcesPerNode}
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
  gangs:
  - api: Volcano
    when: runtime.spec.podGroupPolicy.volcano != null
    spec:
      queue: ${queues[len(queues) - 1] or jobSet.metadata.annotations['scheduling.volcano.sh/queue-name']}
      priorityClassName: ${pod.spec.priorityClassName}
      networkTopology: ${network}
  - api: Coscheduling
    when: runtime.spec.podGroupPolicy.coscheduling != null
    spec:
      scheduleTimeoutSeconds: ${default(runtime.spec.podGroupPolicy.coscheduling.scheduleTimeoutSeconds, 60)}
  scale:
  - field: spec.trainer.numNodes
  findings:
  - when: network != null and network.highestTierAllowed == null
    type: HidesPods
    message: the operator fails on a networkTopology without highestTierAllowed, and creates no pods; they are simulated anyway
  - when: spec.podTemplateOverrides or spec.podSpecOverrides
    type: HidesPods
    message: its podTemplateOverrides or podSpecOverrides are not applied to its pods
  - when: jobSet.spec.volumeClaimPolicies
    type: HidesPods
    message: the claims of its runtime's volumeClaimPolicies are not simulated
  - when: runtime.spec.mlPolicy.flux != null
    message: the init container and volumes that Flux adds are not simulated
  - each: jobSet.spec.replicatedJobs
    when: item.dependsOn
    message: dependsOn is not simulated, so the Jobs of ${item.name} start together with the others
  - when: spec.managedBy not in ['', 'trainer.kubeflow.org/trainjob-controller'] and spec.managedBy != null
    message: spec.managedBy leaves its pods to another controller; they are simulated as if they ran here
