---
# Source: berth/crds/schedulerprofiles.yaml
# Helm installs this on the first install, and leaves it alone afterwards: apply it yourself when you upgrade.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: schedulerprofiles.berth.dev
  labels:
    app.kubernetes.io/name: berth
    app.kubernetes.io/component: scheduler
spec:
  group: berth.dev
  scope: Cluster
  names:
    kind: SchedulerProfile
    listKind: SchedulerProfileList
    plural: schedulerprofiles
    singular: schedulerprofile
    shortNames: [sprofile]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Scheduler
          type: string
          description: The name of the profile that this resource overrides.
          jsonPath: .spec.schedulerName
        - name: Mode
          type: string
          jsonPath: .spec.mode
        - name: Accepted
          type: string
          description: Whether it is valid and no older SchedulerProfile targets the same profile.
          jsonPath: .status.conditions[?(@.type=="Accepted")].status
        - name: Active
          type: string
          description: Whether Pods are placed by it.
          jsonPath: .status.conditions[?(@.type=="Active")].status
        - name: Compared
          type: integer
          description: Number of decisions compared in shadow mode.
          jsonPath: .status.shadow.compared
        - name: Different
          type: integer
          description: Number of compared decisions that differ from the active profile's.
          jsonPath: .status.shadow.different
        - name: Reason
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Accepted")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            SchedulerProfile overrides the profile with the same schedulerName in Berth's configuration file. Weights
            and plugins change between two decisions, without a restart. Deleting it restores the file's profile.
          required: [spec]
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              description: >-
                A KubeSchedulerConfiguration (kubescheduler.config.k8s.io/v1) profile, which replaces the file's profile
                entirely, and the mode to run it in.
              required: [schedulerName]
              x-kubernetes-validations:
                - rule: self.schedulerName == oldSelf.schedulerName
                  message: is immutable; make another SchedulerProfile
                  fieldPath: .schedulerName
                - rule: "!has(self.shadow) || self.mode == 'Shadow'"
                  message: is for mode Shadow
                  fieldPath: .shadow
              properties:
                schedulerName:
                  type: string
                  description: >-
                    The name of the profile to override. A scheduler without a profile of this name ignores the
                    resource.
                  minLength: 1
                  maxLength: 253
                mode:
                  type: string
                  description: >-
                    Active: this profile schedules Pods. Shadow: this profile recomputes decisions on the same cluster
                    state, without side effects, and status reports the differences.
                  enum: [Active, Shadow]
                  default: Active
                shadow:
                  type: object
                  description: Options for mode Shadow.
                  properties:
                    samplePercentage:
                      type: integer
                      description: >-
                        Percentage of decisions to compare (default 100). A shadow profile uses at most a tenth of a
                        CPU, whatever the value.
                      minimum: 1
                      maximum: 100
                    examples:
                      type: integer
                      description: Number of recent differences to report in status (default 5).
                      minimum: 0
                      maximum: 20
                percentageOfNodesToScore:
                  type: integer
                  description: Percentage of nodes to score; 0 is adaptive. Defaults to the file's global value.
                  minimum: 0
                  maximum: 100
                plugins:
                  type: object
                  description: >-
                    Plugins to enable and to disable at each extension point, besides the default ones. queueSort can't
                    change without a restart.
                  properties:
                    multiPoint: &set
                      type: object
                      properties:
                        enabled:
                          type: array
                          maxItems: 64
                          items: &plugin
                            type: object
                            required: [name]
                            properties:
                              name:
                                type: string
                                minLength: 1
                                maxLength: 253
                              weight:
                                type: integer
                                format: int32
                                minimum: 0
                        disabled:
                          type: array
                          maxItems: 64
                          items: *plugin
                    preEnqueue: *set
                    queueSort: *set
                    preFilter: *set
                    filter: *set
                    postFilter: *set
                    preScore: *set
                    score: *set
                    reserve: *set
                    permit: *set
                    preBind: *set
                    bind: *set
                    postBind: *set
                pluginConfig:
                  type: array
                  description: Plugin arguments. Omitted arguments take their defaults.
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 253
                      args:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              description: The observed state, written by the leader.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation that this status describes.
                conditions:
                  type: array
                  description: >-
                    Accepted: whether the spec is valid; the message names invalid fields. Active: whether it schedules
                    Pods. Shadowing: whether it is being compared with the active profile.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum: ["True", "False", Unknown]
                      reason:
                        type: string
                      message:
                        type: string
                        maxLength: 32768
                      observedGeneration:
                        type: integer
                        format: int64
                      lastTransitionTime:
                        type: string
                        format: date-time
                accepted:
                  type: object
                  description: >-
                    The last valid generation. It stays in use while a later one is invalid, even across restarts.
                  properties:
                    generation:
                      type: integer
                      format: int64
                    mode:
                      type: string
                    profile:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                shadow:
                  type: object
                  description: Shadow mode results since the profile last changed or the scheduler started.
                  properties:
                    observed:
                      type: integer
                      format: int64
                      description: Number of decisions made by the active profile.
                    compared:
                      type: integer
                      format: int64
                      description: Number of decisions recomputed by this profile.
                    failed:
                      type: integer
                      format: int64
                      description: Number of decisions that could not be compared; see lastFailure.
                    same:
                      type: integer
                      format: int64
                      description: >-
                        Number of decisions where the chosen node is among this profile's best, or neither profile finds
                        a feasible node.
                    different:
                      type: integer
                      format: int64
                    verdicts:
                      type: object
                      description: Number of compared decisions by verdict.
                      additionalProperties:
                        type: integer
                        format: int64
                    differences:
                      type: array
                      description: The plugins that cause the differences, most frequent first.
                      items:
                        type: object
                        properties:
                          plugin:
                            type: string
                          decisions:
                            type: integer
                            format: int64
                    examples:
                      type: array
                      description: Recent differences, newest first.
                      items:
                        type: object
                        properties:
                          time:
                            type: string
                            format: date-time
                          pod:
                            type: string
                          message:
                            type: string
                          verdict:
                            type: string
                          chosen:
                            type: string
                            description: The node that the active profile chose, if any.
                          best:
                            type: array
                            description: Up to five of the nodes that tie for best under this profile.
                            items:
                              type: string
                          ties:
                            type: integer
                            format: int64
                          lead:
                            type: integer
                            format: int64
                            description: The score difference between the best nodes and the chosen node.
                          points:
                            type: object
                            description: The lead by plugin.
                            additionalProperties:
                              type: integer
                              format: int64
                          behind:
                            type: array
                            items:
                              type: string
                          reasons:
                            type: array
                            items:
                              type: string
                    lastFailure:
                      type: string

---
# Source: berth/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: berth
  namespace: kube-system
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: berth
      app.kubernetes.io/instance: berth

---
# Source: berth/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: berth
  namespace: kube-system
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
automountServiceAccountToken: false

---
# Source: berth/templates/configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: berth
  namespace: kube-system
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
data:
  config.yaml: |
    apiVersion: kubescheduler.config.k8s.io/v1
    kind: KubeSchedulerConfiguration
    leaderElection:
      leaderElect: true
      leaseDuration: 15s
      renewDeadline: 10s
      retryPeriod: 2s
      resourceLock: leases
      resourceName: berth
      resourceNamespace: kube-system
    clientConnection:
      qps: 1000
    percentageOfNodesToScore: 100
    profiles:
    - schedulerName: berth

---
# Source: berth/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "kube-system:berth"
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
rules:
  # What decisions are made from.
  - apiGroups: [""]
    resources: [nodes, namespaces, pods, services, replicationcontrollers, persistentvolumeclaims, persistentvolumes]
    verbs: [get, list, watch]
  - apiGroups: [apps]
    resources: [daemonsets, replicasets, statefulsets]
    verbs: [get, list, watch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, csinodes, csidrivers, csistoragecapacities, volumeattachments]
    verbs: [get, list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses, devicetaintrules, resourceclaims, resourceclaimtemplates, resourceslices]
    verbs: [get, list, watch]
  # What changes profiles while the scheduler runs; it is told there what came of it.
  - apiGroups: [berth.dev]
    resources: [schedulerprofiles]
    verbs: [get, list, watch]
  - apiGroups: [berth.dev]
    resources: [schedulerprofiles/status]
    verbs: [patch]
  # What decisions are written to.
  - apiGroups: [""]
    resources: [pods/binding]
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  # A volume is reserved for its claim; a claim is told on which node its volume is to be made.
  - apiGroups: [""]
    resources: [persistentvolumes, persistentvolumeclaims]
    verbs: [patch]
  # Device allocation. Claims are changed for their finalizer, and created and deleted for extended resources.
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims]
    verbs: [create, update, patch, delete]
  # The API server checks resourceclaims/binding when status.allocation or status.reservedFor changes.
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims/status, resourceclaims/binding]
    verbs: [update, patch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  # The taint that reserves a node.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [patch]
  # Who may read metrics and debugging endpoints. These creations store nothing.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]

---
# Source: berth/templates/rbac.yaml
# What `berth explain` and `berth pending` need: to read decisions, ...
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "kube-system:berth:explain"
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
rules:
  - nonResourceURLs: ["/explain/v1/*", /page]
    verbs: [get]

---
# Source: berth/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "kube-system:berth"
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: "kube-system:berth"
subjects:
  - kind: ServiceAccount
    name: berth
    namespace: kube-system

---
# Source: berth/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "kube-system:berth:leader-election"
  namespace: kube-system
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
rules:
  # A creation can't be restricted to a name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: ["berth"]
    verbs: [get, update]

---
# Source: berth/templates/rbac.yaml
# ... and to find the leader and have its port forwarded.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "kube-system:berth:explain"
  namespace: kube-system
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: ["berth"]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  # The API server asks for "get" for a WebSocket, and for "create" as well from version 1.35 on.
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]

---
# Source: berth/templates/rbac.yaml
# The certificate authority of clients, which the API server publishes there.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "kube-system:berth:authentication-reader"
  namespace: kube-system
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: extension-apiserver-authentication-reader
subjects:
  - kind: ServiceAccount
    name: berth
    namespace: kube-system

---
# Source: berth/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "kube-system:berth:leader-election"
  namespace: kube-system
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "kube-system:berth:leader-election"
subjects:
  - kind: ServiceAccount
    name: berth
    namespace: kube-system

---
# Source: berth/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: berth
  namespace: kube-system
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
spec:
  # Headless: metrics are read from every replica, never from one of them.
  clusterIP: None
  selector:
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
  ports:
    - name: https
      port: 10259
      targetPort: https
      protocol: TCP

---
# Source: berth/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: berth
  namespace: kube-system
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
  annotations:
    # An upgrade lifts the reservations of the names that it drops.
    berth.dev/reserves-for: "[\"berth\"]"
spec:
  replicas: 2
  revisionHistoryLimit: 3
  strategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: berth
      app.kubernetes.io/instance: berth
  template:
    metadata:
      labels:
        helm.sh/chart: berth-0.1.0
        app.kubernetes.io/name: berth
        app.kubernetes.io/instance: berth
        app.kubernetes.io/version: "0.1.0"
        app.kubernetes.io/component: scheduler
        app.kubernetes.io/managed-by: Helm
      annotations:
        checksum/config: d15e456c80fcef28e6ab9b70d9a5153718bf5e412fdc24fabe243203ceec2e34
    spec:
      serviceAccountName: berth
      automountServiceAccountToken: true
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 30
      dnsPolicy: ClusterFirst
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      nodeSelector:
        kubernetes.io/os: linux
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: berth
                    app.kubernetes.io/instance: berth
      tolerations:
        - key: CriticalAddonsOnly
          operator: Exists
        - effect: NoSchedule
          key: status-taint.cluster-autoscaler.kubernetes.io/berth-reserved
          operator: Exists
      containers:
        - name: berth
          image: "berth:0.1.0"
          imagePullPolicy: IfNotPresent
          args:
            - run
            - --config=/etc/berth/config.yaml
            - --secure-port=10259
            - --logging-format=text
            - -v=2
            - --scheduler-profiles
            - --max-reserved-nodes=50
            - --reservation-timeout=5m
          ports:
            - name: https
              containerPort: 10259
              protocol: TCP
          startupProbe:
            httpGet:
              path: /livez
              port: https
              scheme: HTTPS
            failureThreshold: 24
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /livez
              port: https
              scheme: HTTPS
            failureThreshold: 8
            periodSeconds: 10
            timeoutSeconds: 15
          readinessProbe:
            httpGet:
              path: /readyz
              port: https
              scheme: HTTPS
            failureThreshold: 3
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 384Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: config
              mountPath: /etc/berth
              readOnly: true
            # The only place that can be written to.
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: berth
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi

---
# Source: berth/templates/flowschema.yaml
# Renewals of the Lease do not wait behind binds that hang in an admission webhook.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: "kube-system.berth.leader-election"
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
spec:
  priorityLevelConfiguration:
    name: leader-election
  matchingPrecedence: 200
  distinguisherMethod:
    type: ByUser
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: "berth"
            namespace: "kube-system"
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          verbs: [get, create, update]
          namespaces: ["kube-system"]

---
# Source: berth/templates/flowschema.yaml
# Other requests are queued like kube-scheduler's, fairly between namespaces. The precedence is just ahead of the
# built-in schema for all service accounts, so that an administrator's own schema comes first.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: "kube-system.berth"
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
spec:
  priorityLevelConfiguration:
    name: workload-high
  matchingPrecedence: 8999
  distinguisherMethod:
    type: ByNamespace
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: "berth"
            namespace: "kube-system"
      resourceRules:
        - apiGroups: ["*"]
          resources: ["*"]
          verbs: ["*"]
          namespaces: ["*"]
          clusterScope: true

---
# Source: berth/templates/admissionpolicy.yaml
# RBAC cannot limit a patch to one taint.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "kube-system.berth"
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [nodes]
  matchConditions:
    - name: account
      expression: request.userInfo.username == "system:serviceaccount:kube-system:berth"
  variables:
    # Each is a pair: before and after. As maps, they can be compared without naming their fields, so new fields are covered.
    - name: metadata
      expression: "[dyn(oldObject.metadata), dyn(object.metadata)]"
    - name: spec
      expression: "[dyn(oldObject.spec), dyn(object.spec)]"
    - name: annotations
      expression: "variables.metadata.map(m, has(m.annotations) ? m.annotations : dyn({}))"
    - name: taints
      expression: "variables.spec.map(s, has(s.taints) ? s.taints : dyn([]))"
    - name: otherTaints
      expression: >-
        variables.taints.map(taints, taints.filter(t, !(
        t.key == "status-taint.cluster-autoscaler.kubernetes.io/berth-reserved" && t.effect == "NoSchedule" &&
        has(t.value) && t.value.split("_")[0] in ["berth"])))
  validations:
    - expression: variables.otherTaints[0] == variables.otherTaints[1]
      message: Berth may change no taint other than the reservations of its own schedulers
      reason: Forbidden
    - expression: >-
        variables.annotations.all(a, variables.annotations.all(b,
        a.all(k, (k in b && a[k] == b[k]))))
      message: Berth may not change a node's annotations; see the chart's value reservations.admissionPolicy
      reason: Forbidden
    - expression: >-
        variables.metadata.all(a, variables.metadata.all(b,
        a.all(k, k in ["annotations","managedFields"] || (k in b && a[k] == b[k]))))
      message: Berth may not change a node's metadata; see the chart's value reservations.admissionPolicy
      reason: Forbidden
    - expression: >-
        variables.spec.all(a, variables.spec.all(b,
        a.all(k, k in ["taints"] || (k in b && a[k] == b[k]))))
      message: Berth may not change a node's spec; see the chart's value reservations.admissionPolicy
      reason: Forbidden

---
# Source: berth/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "kube-system.berth"
  labels:
    helm.sh/chart: berth-0.1.0
    app.kubernetes.io/name: berth
    app.kubernetes.io/instance: berth
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: "kube-system.berth"
  validationActions: [Deny]
