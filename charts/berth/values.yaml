# Default values of the chart. README.md lists them in a table; values.schema.json refuses unknown or mistyped ones.

# -- Overrides the chart's part of object names.
nameOverride: ""
# -- Overrides the whole name that objects get (default: the release's name, with the chart's name unless it is in there).
fullnameOverride: ""
# -- Labels added to every object.
commonLabels: {}

# -- Number of schedulers. One leads, the others stand by with warm caches.
replicaCount: 2

leaderElection:
  # -- Needed for more than one replica: the chart refuses to render without it.
  enabled: true
  # -- How long a standby waits after the last renewal that it saw before it takes over.
  leaseDuration: 15s
  # -- How long the leader tries to renew before it gives up and exits.
  renewDeadline: 10s
  # -- Pause between tries to acquire or renew.
  retryPeriod: 2s
  # -- Name of the Lease (default: the full name of the release).
  resourceName: ""
  # -- Namespace of the Lease (default: the release's namespace).
  resourceNamespace: ""

# -- Name that Pods ask for in spec.schedulerName. Two releases in one cluster need different names.
schedulerName: berth
# -- Profiles of the KubeSchedulerConfiguration. Empty: one profile called schedulerName with kube-scheduler's default plugins.
profiles: []
gpuPacking:
  # -- Give the profile called schedulerName the recommended settings for GPU clusters, with the score plugin LeastStranded. Not together with profiles.
  enabled: false
# -- Further fields of the KubeSchedulerConfiguration (kubescheduler.config.k8s.io/v1). A change restarts the schedulers, but for percentageOfNodesToScore.
config:
  percentageOfNodesToScore: 100
  clientConnection:
    # -- Requests per second; a bind is one request. kube-scheduler's default of 50 would cap Berth at 50 Pods per second.
    qps: 1000
schedulerProfiles:
  # -- Let SchedulerProfile resources change profiles while the schedulers run. Whoever may write these decides where Pods go.
  enabled: true
annotateDecisions:
  # -- Write the outcome of each attempt to the Pod's annotations, as kube-scheduler-simulator does. The schedulers then may patch all Pods.
  enabled: false
volcano:
  # -- Also schedule Volcano's PodGroups and Queues, and grant the permissions for that.
  enabled: false
  # -- The schedulerName of those Pods. Choose another while Volcano's own scheduler runs.
  schedulerName: volcano
  # -- The text of a scheduler.conf or its ConfigMap (use --set-file). Empty: Volcano's Helm default. Reloaded without a restart.
  conf: ""
  # -- Create PodGroups for bare Pods and maintain queue status: true, false, or auto (unless Volcano is installed). Unless false, the schedulers may patch all Pods.
  operator: auto
  # -- Create the PodGroup and Queue CRDs if the cluster lacks them, and the HyperNode CRD if the conf lists network-topology-aware. Helm never changes or deletes them afterwards.
  installCRDs: true
schedulerPlugins:
  # -- Plugins of scheduler-plugins that only a SchedulerProfile enables. They get their permissions and CRDs, like those in profiles.
  extra: []
  # -- Create the PodGroup and ElasticQuota CRDs if an enabled plugin needs one and the cluster lacks them. Helm never changes or deletes them afterwards.
  installCRDs: true
# -- How long a bind may wait for another scheduler's fresh Pods that could take the same last room or devices. Empty: the default of --yield-timeout. "0" turns yielding off.
yieldTimeout: ""
reservations:
  # -- Reserve nodes with a taint, so that other schedulers leave the room that Berth's Pods are owed. The schedulers then may patch Nodes.
  enabled: true
  # -- The largest share of the nodes that is reserved at a time, in percent.
  maxNodesPercent: 50
  # -- The longest time for which a reservation is held.
  timeout: 5m
  # -- Limit the schedulers' changes of Nodes to that taint: true, false, or auto (if rbac.create is on, except for Nodes that rbac.extraRules lets them change).
  admissionPolicy: auto
  # -- Lift reservations with a Job after an uninstall, or an upgrade that ends them: true, false, or auto (if rbac.create is on, and not in `helm template`).
  cleanupJob: auto
# -- Feature gates, by name.
featureGates: {}
# -- Further flags of `berth run`, without the leading dashes: value.
extraArgs: {}

logging:
  # -- text or json.
  format: text
  # -- 0 (quiet) to 10 (the libraries as well); 2 tells what becomes of each pod.
  verbosity: 2

image:
  # -- No image is published as plain "berth": build and push your own (see README.md).
  repository: berth
  # -- Default: the chart's appVersion.
  tag: ""
  # -- Digest, for example sha256:…; takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

serviceAccount:
  create: true
  # -- Default: the full name of the release; "default" if create is off.
  name: ""
  annotations: {}
  # -- Mount the token that the scheduler needs. Switch off only to mount one of your own through extraVolumes.
  automount: true

rbac:
  # -- Create roles and bindings.
  create: true
  # -- Allow deleting Pods, which preemption does to its victims. Without it, disable the plugin DefaultPreemption too.
  preemption: true
  # -- Allow writing ResourceClaims, which device allocation does. Without it, Pods that need devices stay pending.
  devices: true
  # -- With volcano.operator=false, allow patching Pods to remove Volcano's scheduling gate queue-allocation-gate. The operator has that right anyway.
  queueGates: false
  # -- Rules added to the scheduler's ClusterRole, for plugins of your own.
  extraRules: []
  # -- Subjects that may read the metrics endpoints (for example Prometheus' ServiceAccount).
  metricsReaders: []
  explain:
    # -- Subjects that may use `berth explain`, `berth pending` and `berth page`: they see the decisions on all Pods.
    subjects: []
    # -- Cluster roles that get the right to read decisions by aggregation, for example [view]; effective where they are bound by a ClusterRoleBinding.
    aggregateTo: []

flowSchema:
  # -- Give the schedulers' requests the API priority levels of kube-scheduler's, so that renewals of the Lease never wait behind binds.
  enabled: true

# -- Port on which probes, metrics and debugging endpoints are served over HTTPS.
securePort: 10259

service:
  # -- Service in front of the metrics.
  enabled: true
  port: 10259
  annotations: {}

serviceMonitor:
  # -- Needs the Prometheus operator's CustomResourceDefinitions.
  enabled: false
  # -- Default: the release's namespace.
  namespace: ""
  labels: {}
  interval: 30s
  scrapeTimeout: ""
  # -- The serving certificate is self-signed unless one is given with extraArgs.
  tlsConfig:
    insecureSkipVerify: true
  honorLabels: false
  relabelings: []
  metricRelabelings: []
  sampleLimit: 0

prometheusRule:
  # -- Alerts and recording rules. Needs the Prometheus operator's CustomResourceDefinitions.
  enabled: false
  # -- Default: the release's namespace.
  namespace: ""
  labels: {}
  # -- Groups of rules added to the chart's.
  additionalGroups: []

grafanaDashboard:
  # -- ConfigMap with a dashboard, for Grafana's sidecar.
  enabled: false
  # -- Default: the release's namespace.
  namespace: ""
  labels:
    grafana_dashboard: "1"
  annotations: {}

podDisruptionBudget:
  enabled: true
  # -- Give one of the two.
  minAvailable: null
  maxUnavailable: 1

networkPolicy:
  # -- Allow only traffic to the secure port.
  enabled: false
  # -- Who may connect (NetworkPolicyPeers). Empty: everyone. Kubelets' probes are let through by most network plugins in any case.
  from: []
  # -- Egress rules. Empty: egress is not restricted. The API server and DNS must stay reachable.
  egress: []

# -- The scheduler should not lose its node to the Pods that wait for it.
priorityClassName: system-cluster-critical
# -- Outside kube-system, add the ResourceQuota without which GKE refuses a system-critical class. It limits nothing.
priorityClassQuota: true

resources:
  requests:
    cpu: 100m
    memory: 384Mi

# -- Empty: RollingUpdate, or Recreate without leader election, so that never two schedulers are active.
strategy: {}
revisionHistoryLimit: 3
# -- Seconds for binding cycles in flight and the release of the lease.
terminationGracePeriodSeconds: 30

podLabels: {}
podAnnotations: {}
hostNetwork: false
# -- Default: ClusterFirst, ClusterFirstWithHostNet with hostNetwork.
dnsPolicy: ""
dnsConfig: {}

# -- Whether to set those of podSecurityContext's ids that are 65532, which OpenShift refuses: auto, true or false.
defaultIds: auto
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop:
      - ALL

nodeSelector:
  kubernetes.io/os: linux
# -- Empty: replicas prefer different hosts.
affinity: {}
# -- The chart adds a toleration of the reservation taint.
tolerations:
  - key: CriticalAddonsOnly
    operator: Exists
topologySpreadConstraints: []

# The probes' handler (HTTPS GET on the secure port) is the chart's; these are the other fields of a probe. null leaves the probe out.
startupProbe:
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 24
livenessProbe:
  periodSeconds: 10
  timeoutSeconds: 15
  failureThreshold: 8
readinessProbe:
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 3

extraEnv: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
