apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: sparkoperator.k8s.io
  kind: SparkApplication
  versions: [v1beta2]
  shortNames: [sparkapp]
  checkedAgainst:
    operator: kubeflow/spark-operator
    version: v2.5.2
    files:
    - api/v1beta2/defaults.go
    - internal/webhook/sparkpod_defaulter.go
    - internal/controller/sparkapplication/submission.go
    - internal/scheduler/
  leavesOut: [dynamic allocation, volumes and pod templates in sparkConf]
  let:
    dynamic: spec.dynamicAllocation.enabled or spec.sparkConf['spark.dynamicAllocation.enabled'] == 'true'
    instances: default(spec.executor.instances, int(spec.sparkConf['spark.executor.instances']))
    initialExecutors: >-
      default(spec.dynamicAllocation.initialExecutors, int(spec.sparkConf['spark.dynamicAllocation.initialExecutors']))
    minExecutors: >-
      default(spec.dynamicAllocation.minExecutors, int(spec.sparkConf['spark.dynamicAllocation.minExecutors']))
    defaultFactor: >-
      default(spec.memoryOverheadFactor, spec.sparkConf['spark.kubernetes.memoryOverheadFactor'],
      0.4 if spec.type in ['Python', 'R'] else 0.1)
  suspended: spec.suspend
  finished: status.applicationState.state in ['COMPLETED', 'FAILED']
  roles:
  - name: driver
    let:
      part: spec.driver
      cores: default(spec.sparkConf['spark.kubernetes.driver.request.cores'], part.cores, spec.sparkConf['spark.driver.cores'], 1)
      coreLimit: default(part.coreLimit, spec.sparkConf['spark.kubernetes.driver.limit.cores'])
      gpus: spec.sparkConf['spark.driver.resource.gpu.amount']
      gpuVendor: spec.sparkConf['spark.driver.resource.gpu.vendor']
      confLabels: with_prefix(spec.sparkConf, 'spark.kubernetes.driver.label.')
      confSelector: with_prefix(spec.sparkConf, 'spark.kubernetes.driver.node.selector.')
      confScheduler: spec.sparkConf['spark.kubernetes.driver.scheduler.name']
      factor: float(default(spec.sparkConf['spark.driver.memoryOverheadFactor'], defaultFactor))
      heap: jvm_mebibytes(default(part.memory, spec.sparkConf['spark.driver.memory'], '1g'))
      overhead: jvm_mebibytes(default(part.memoryOverhead, spec.sparkConf['spark.driver.memoryOverhead']))
      memory: heap + default(overhead, max(int(factor * heap), 384))
    podName: ${metadata.name}-driver
    restart: {when: true}
    recreates: spec.restartPolicy.type == 'Always' or (spec.restartPolicy.type == 'OnFailure' and spec.restartPolicy.onFailureRetries)
    labels: &labels
      sparkoperator.k8s.io/app-name: ${metadata.name}
      spark-role: ${role}
    patches: &patches
    - metadata: ${part.template.metadata}
      spec: ${part.template.spec}
    - metadata:
        labels: ${metadata.labels}
      spec:
        nodeSelector: ${with_prefix(spec.sparkConf, 'spark.kubernetes.node.selector.')}
    - metadata:
        labels: {sparkoperator.k8s.io/launched-by-spark-operator: "true", spark-app-name: "${metadata.name}"}
      spec:
        restartPolicy: Never
        nodeSelector: ${spec.nodeSelector}
        containers:
        - name: spark-kubernetes-${role}
          image: ${part.image or spec.image}
          resources:
            requests:
              cpu: ${default(part.coreRequest, cores)}
              memory: ${memory}Mi
            limits:
              cpu: ${coreLimit}
              memory: ${max(jvm_mebibytes(part.memoryLimit), memory)}Mi
    - metadata:
        labels: ${confLabels}
      spec:
        nodeSelector: ${confSelector}
        schedulerName: ${confScheduler or spec.sparkConf['spark.kubernetes.scheduler.name']}
    - when: gpus and gpuVendor
      spec:
        containers:
        - name: spark-kubernetes-${role}
          resources:
            limits: {"${gpuVendor}/gpu": "${gpus}"}
    - when: part.affinity
      replaceLists: true
      spec:
        affinity: ${part.affinity}
    - when: part.gpu.name and part.gpu.quantity
      spec:
        containers:
        - name: spark-kubernetes-${role}
          resources:
            limits: {"${part.gpu.name}": "${part.gpu.quantity}"}
    - metadata:
        labels: ${part.labels}
        annotations: ${part.annotations}
      spec:
        tolerations: ${part.tolerations}
        nodeSelector: ${part.nodeSelector}
        priorityClassName: ${part.priorityClassName}
        schedulerName: ${spec.batchScheduler or part.schedulerName}
        hostNetwork: ${part.hostNetwork}
        containers: ${part.sidecars}
        initContainers: ${part.initContainers}
    - each: part.volumeMounts
      spec:
        volumes: ["${named(spec.volumes, entry.name)}"]
  - name: executor
    let:
      part: spec.executor
      cores: default(spec.sparkConf['spark.kubernetes.executor.request.cores'], part.cores, spec.sparkConf['spark.executor.cores'], 1)
      coreLimit: default(part.coreLimit, spec.sparkConf['spark.kubernetes.executor.limit.cores'])
      gpus: spec.sparkConf['spark.executor.resource.gpu.amount']
      gpuVendor: spec.sparkConf['spark.executor.resource.gpu.vendor']
      confLabels: with_prefix(spec.sparkConf, 'spark.kubernetes.executor.label.')
      confSelector: with_prefix(spec.sparkConf, 'spark.kubernetes.executor.node.selector.')
      confScheduler: spec.sparkConf['spark.kubernetes.executor.scheduler.name']
      factor: float(default(spec.sparkConf['spark.executor.memoryOverheadFactor'], defaultFactor))
      heap: jvm_mebibytes(default(part.memory, spec.sparkConf['spark.executor.memory'], '1g'))
      overhead: jvm_mebibytes(default(part.memoryOverhead, spec.sparkConf['spark.executor.memoryOverhead']))
      python: jvm_mebibytes(spec.type == 'Python' and spec.sparkConf['spark.executor.pyspark.memory'] or 0)
      offHeap: >-
        jvm_mebibytes(spec.sparkConf['spark.memory.offHeap.enabled'] == 'true'
        and spec.sparkConf['spark.memory.offHeap.size'] or 0)
      memory: heap + default(overhead, max(int(factor * heap), 384)) + python + offHeap
    # The operator defaults instances to 1 unless spec.dynamicAllocation is enabled.
    replicas: >-
      max(default(instances, 0 if spec.dynamicAllocation.enabled else 1), initialExecutors, minExecutors) if dynamic
      else instances
    after: {role: driver}
    restart: {when: false}
    owner: {apiVersion: v1, kind: Pod, name: "${metadata.name}-driver"}
    podName: ${metadata.name}-exec
    labels: *labels
    patches: *patches
  gangs:
  - api: Volcano
    when: spec.batchScheduler == 'volcano'
    name: spark-${metadata.name}-pg
    spec:
      # The driver must start alone, but minResources covers the executors too.
      minMember: 1
      queue: ${spec.batchSchedulerOptions.queue}
      priorityClassName: ${spec.batchSchedulerOptions.priorityClassName}
      minResources: ${spec.batchSchedulerOptions.resources}
  - api: Coscheduling
    when: spec.batchScheduler in ['kube-scheduler', 'scheduler-plugins-scheduler']
    name: ${metadata.name}-pg
    spec: {minMember: 1}
  scale:
  - {name: executor, field: spec.executor.instances}
  findings:
  - when: dynamic
    message: dynamic allocation is not simulated; try its executor counts with --scale
  - when: spec.batchScheduler == 'yunikorn'
    message: the gang that YuniKorn forms is not simulated
  - when: >-
      spec.sparkConf['spark.kubernetes.driver.podTemplateFile'] or spec.sparkConf['spark.kubernetes.executor.podTemplateFile']
      or with_prefix(spec.sparkConf, 'spark.kubernetes.driver.volumes.')
      or with_prefix(spec.sparkConf, 'spark.kubernetes.executor.volumes.')
    message: the pod templates and volumes that sparkConf sets are not simulated
  - when: >-
      len(with_prefix(spec.sparkConf, 'spark.driver.resource.')) + len(with_prefix(spec.sparkConf, 'spark.executor.resource.'))
      > len(with_prefix(spec.sparkConf, 'spark.driver.resource.gpu.'))
      + len(with_prefix(spec.sparkConf, 'spark.executor.resource.gpu.'))
    message: the resources other than GPUs that sparkConf requests are not simulated
