apiVersion: simulate.berth.dev/v1alpha1
kind: WorkloadKind
spec:
  group: batch.volcano.sh
  kind: CronJob
  versions: [v1alpha1]
  shortNames: [cronvcjob, cronvj]
  checkedAgainst:
    operator: volcano-sh/volcano
    version: v1.15.1
    files: [pkg/controllers/cronjob/]
  leavesOut: [the schedule, concurrencyPolicy]
  suspended: spec.suspend
  objects:
  - when: not stored
    apiVersion: batch.volcano.sh/v1alpha1
    kind: Job
    metadata:
      name: ${metadata.name}-next
      labels: ${spec.jobTemplate.metadata.labels}
      annotations: ${spec.jobTemplate.metadata.annotations}
    spec: ${spec.jobTemplate.spec}
  findings:
  - when: stored
    message: its future runs are not simulated
  - when: not stored
    type: Note
    message: one run is simulated, as if it started now
  - when: not stored and status.active and spec.concurrencyPolicy in ['Forbid', 'Replace']
    message: concurrencyPolicy is not simulated, so the next run starts beside the active one
