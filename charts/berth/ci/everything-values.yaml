# Everything that can be switched on or set.
nameOverride: sched
commonLabels:
  team: platform
replicaCount: 3
leaderElection:
  leaseDuration: 30s
  renewDeadline: 20s
  retryPeriod: 4s
  resourceName: second-scheduler
  resourceNamespace: kube-system
schedulerName: berth-all
config:
  clientConnection:
    qps: 500
    burst: 1000
  podMaxBackoffSeconds: 20
annotateDecisions:
  enabled: true
volcano:
  enabled: true
  schedulerName: berth-batch
reservations:
  maxNodesPercent: 20
  timeout: 1m30s
  admissionPolicy: true
featureGates:
  NodeDeclaredFeatures: true
extraArgs:
  kube-api-burst: 200
  profiling: false
logging:
  format: json
  verbosity: 4
image:
  repository: berth
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  pullPolicy: Always
imagePullSecrets:
  - name: pull
serviceAccount:
  name: berth-account
  annotations:
    example.com/owner: platform
rbac:
  preemption: true
  extraRules:
    - apiGroups: [example.com]
      resources: [racks]
      verbs: [get, list, watch]
  metricsReaders:
    - kind: ServiceAccount
      name: prometheus
      namespace: monitoring
  explain:
    subjects:
      - kind: Group
        name: developers
    aggregateTo: [view]
securePort: 11259
service:
  port: 443
  annotations:
    example.com/scrape: "true"
serviceMonitor:
  enabled: true
  labels:
    release: prometheus
  interval: 15s
  scrapeTimeout: 10s
  honorLabels: true
  relabelings:
    - action: labeldrop
      regex: endpoint
  metricRelabelings:
    - action: drop
      sourceLabels: [__name__]
      regex: python_gc_.*
  sampleLimit: 20000
prometheusRule:
  enabled: true
  labels:
    release: prometheus
  additionalGroups:
    - name: mine
      rules:
        - alert: BerthRestarts
          expr: changes(process_start_time_seconds{job="berth"}[1h]) > 3
grafanaDashboard:
  enabled: true
  annotations:
    grafana_folder: Kubernetes
podDisruptionBudget:
  minAvailable: 50%
  maxUnavailable: null
networkPolicy:
  enabled: true
  from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
  egress:
    - {}
resources:
  limits:
    memory: 2Gi
strategy:
  type: RollingUpdate
  rollingUpdate:
    maxSurge: 1
    maxUnavailable: 0
podLabels:
  tier: control-plane
podAnnotations:
  example.com/note: scheduler
hostNetwork: true
dnsConfig:
  options:
    - name: ndots
      value: "1"
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions:
            - key: node-role.kubernetes.io/control-plane
              operator: Exists
tolerations:
  - key: node-role.kubernetes.io/control-plane
    operator: Exists
    effect: NoSchedule
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        app.kubernetes.io/name: sched
startupProbe: null
livenessProbe:
  initialDelaySeconds: 10
extraEnv:
  - name: TZ
    value: UTC
extraVolumes:
  - name: certs
    secret:
      secretName: berth-serving-cert
extraVolumeMounts:
  - name: certs
    mountPath: /etc/berth-certs
    readOnly: true
initContainers:
  - name: wait
    image: busybox:1.37
    command: ["true"]
