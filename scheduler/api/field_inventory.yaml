# Every field of Pods, Nodes, workloads, PodGroups and devices in the releases that Berth emulates, by API type.
#
#   read:         Berth decodes it.
#   unsupported:  It changes scheduling, and Berth does not implement it. It stops its pod or device.
#   irrelevant:   It changes no decision. Unless a comment says more, only the kubelet, a controller or people read it.
#
# NAME=TYPE is an object or a list of objects, and NAME=*TYPE a map of them. Irrelevant fields are listed to the leaves,
# because a release can add a relevant field below them. A type with an apiVersion is a kind.
# tests/api/test_field_inventory.py compares the marks with the structs, and e2e/test_field_inventory.py compares the
# names with an API server's schema.
Pod:
  apiVersion: v1
  read: apiVersion kind metadata=ObjectMeta spec=PodSpec status=PodStatus
ObjectMeta:
  read: annotations creationTimestamp deletionTimestamp finalizers generateName generation labels name namespace
    ownerReferences=OwnerReference resourceVersion uid
  irrelevant: deletionGracePeriodSeconds managedFields=ManagedFieldsEntry selfLink
ManagedFieldsEntry:
  irrelevant: apiVersion fieldsType fieldsV1 manager operation subresource time
OwnerReference:
  read: apiVersion controller kind name uid
  irrelevant: blockOwnerDeletion
# The kubelet checks `os`; kube-scheduler does not. `evictionResponders` concerns neither preemption nor `kubectl drain`.
# Only Kubernetes 1.35 has `workloadRef`.
PodSpec:
  read: activeDeadlineSeconds affinity=Affinity containers=Container ephemeralContainers=EphemeralContainer hostNetwork
    hostUsers initContainers=Container nodeName nodeSelector overhead podNetwork preemptionPolicy priority
    priorityClassName resourceClaims=PodResourceClaim resources=ResourceRequirements restartPolicy runtimeClassName
    schedulerName schedulingGates=PodSchedulingGate schedulingGroup=PodSchedulingGroup
    securityContext=PodSecurityContext terminationGracePeriodSeconds tolerations=Toleration
    topologySpreadConstraints=TopologySpreadConstraint volumes=Volume
  unsupported: workloadRef
  irrelevant: automountServiceAccountToken dnsConfig=PodDNSConfig dnsPolicy enableServiceLinks
    evictionResponders=EvictionResponder hostAliases=HostAlias hostIPC hostPID hostname hostnameOverride
    imagePullSecrets=LocalObjectReference os=PodOS readinessGates=PodReadinessGate serviceAccount serviceAccountName
    setHostnameAsFQDN shareProcessNamespace subdomain
Affinity:
  read: nodeAffinity=NodeAffinity podAffinity=PodAffinity podAntiAffinity=PodAntiAffinity
NodeAffinity:
  read: preferredDuringSchedulingIgnoredDuringExecution=PreferredSchedulingTerm
    requiredDuringSchedulingIgnoredDuringExecution=NodeSelector
PreferredSchedulingTerm:
  read: preference=NodeSelectorTerm weight
NodeSelectorTerm:
  read: matchExpressions=NodeSelectorRequirement matchFields=NodeSelectorRequirement
NodeSelectorRequirement:
  read: key operator values
NodeSelector:
  read: nodeSelectorTerms=NodeSelectorTerm
PodAffinity:
  read: preferredDuringSchedulingIgnoredDuringExecution=WeightedPodAffinityTerm
    requiredDuringSchedulingIgnoredDuringExecution=PodAffinityTerm
WeightedPodAffinityTerm:
  read: podAffinityTerm=PodAffinityTerm weight
PodAffinityTerm:
  read: labelSelector=LabelSelector matchLabelKeys mismatchLabelKeys namespaceSelector=LabelSelector namespaces
    topologyKey
LabelSelector:
  read: matchExpressions=LabelSelectorRequirement matchLabels
LabelSelectorRequirement:
  read: key operator values
PodAntiAffinity:
  read: preferredDuringSchedulingIgnoredDuringExecution=WeightedPodAffinityTerm
    requiredDuringSchedulingIgnoredDuringExecution=PodAffinityTerm
Container:
  read: hostCgroupNamespace image name ports=ContainerPort resources=ResourceRequirements restartPolicy
    restartPolicyRules=ContainerRestartRule securityContext=SecurityContext volumeMounts=VolumeMount
  irrelevant: args command env=EnvVar envFrom=EnvFromSource imagePullPolicy lifecycle=Lifecycle livenessProbe=Probe
    readinessProbe=Probe resizePolicy=ContainerResizePolicy startupProbe=Probe stdin stdinOnce terminationMessagePath
    terminationMessagePolicy tty volumeDevices=VolumeDevice workingDir
EnvVar:
  irrelevant: name value valueFrom=EnvVarSource
EnvVarSource:
  irrelevant: configMapKeyRef=ConfigMapKeySelector fieldRef=ObjectFieldSelector fileKeyRef=FileKeySelector
    resourceFieldRef=ResourceFieldSelector secretKeyRef=SecretKeySelector
ConfigMapKeySelector:
  irrelevant: key name optional
ObjectFieldSelector:
  irrelevant: apiVersion fieldPath
FileKeySelector:
  irrelevant: key optional path volumeName
ResourceFieldSelector:
  irrelevant: containerName divisor resource
SecretKeySelector:
  irrelevant: key name optional
EnvFromSource:
  irrelevant: configMapRef=ConfigMapEnvSource prefix secretRef=SecretEnvSource
ConfigMapEnvSource:
  irrelevant: name optional
SecretEnvSource:
  irrelevant: name optional
Lifecycle:
  irrelevant: postStart=LifecycleHandler preStop=LifecycleHandler stopSignal
LifecycleHandler:
  irrelevant: exec=ExecAction httpGet=HTTPGetAction sleep=SleepAction tcpSocket=TCPSocketAction
ExecAction:
  irrelevant: command
HTTPGetAction:
  irrelevant: host httpHeaders=HTTPHeader path port protocol scheme
HTTPHeader:
  irrelevant: name value
SleepAction:
  irrelevant: seconds
TCPSocketAction:
  irrelevant: host port
Probe:
  irrelevant: exec=ExecAction failureThreshold grpc=GRPCAction httpGet=HTTPGetAction initialDelaySeconds periodSeconds
    successThreshold tcpSocket=TCPSocketAction terminationGracePeriodSeconds timeoutSeconds
GRPCAction:
  irrelevant: mode port service
ContainerPort:
  read: containerPort hostIP hostPort name protocol
ContainerResizePolicy:
  irrelevant: resourceName restartPolicy
ResourceRequirements:
  read: claims=core.ResourceClaim limits requests
core.ResourceClaim:
  read: name request
ContainerRestartRule:
  read: action
  irrelevant: exitCodes=ContainerRestartRuleOnExitCodes
ContainerRestartRuleOnExitCodes:
  irrelevant: operator values
SecurityContext:
  read: cgroupOptions=CgroupOptions seccompProfile=SeccompProfile
  irrelevant: allowPrivilegeEscalation appArmorProfile=AppArmorProfile capabilities=Capabilities privileged procMount
    readOnlyRootFilesystem runAsGroup runAsNonRoot runAsUser seLinuxOptions=SELinuxOptions
    windowsOptions=WindowsSecurityContextOptions
AppArmorProfile:
  irrelevant: localhostProfile type
Capabilities:
  irrelevant: add drop
SELinuxOptions:
  irrelevant: level role type user
SeccompProfile:
  read: type
  irrelevant: localhostProfile oci=SecurityProfileOCI
SecurityProfileOCI:
  irrelevant: baseProfile=SecurityProfileOCIBase ref
SecurityProfileOCIBase:
  irrelevant: localhostProfile type
WindowsSecurityContextOptions:
  irrelevant: gmsaCredentialSpec gmsaCredentialSpecName hostProcess runAsUserName
CgroupOptions:
  read: mountMode
VolumeDevice:
  irrelevant: devicePath name
VolumeMount:
  read: bindMountOptions
  irrelevant: mountPath mountPropagation name readOnly recursiveReadOnly subPath subPathExpr
PodDNSConfig:
  irrelevant: nameservers options=PodDNSConfigOption searches
PodDNSConfigOption:
  irrelevant: name value
EphemeralContainer:
  read: securityContext=SecurityContext volumeMounts=VolumeMount
  irrelevant: args command env=EnvVar envFrom=EnvFromSource hostCgroupNamespace image imagePullPolicy
    lifecycle=Lifecycle livenessProbe=Probe name ports=ContainerPort readinessProbe=Probe
    resizePolicy=ContainerResizePolicy resources=ResourceRequirements restartPolicy
    restartPolicyRules=ContainerRestartRule startupProbe=Probe stdin stdinOnce targetContainerName
    terminationMessagePath terminationMessagePolicy tty volumeDevices=VolumeDevice workingDir
EvictionResponder:
  irrelevant: name priority
HostAlias:
  irrelevant: hostnames ip
LocalObjectReference:
  irrelevant: name
PodOS:
  irrelevant: name
PodReadinessGate:
  irrelevant: conditionType
PodResourceClaim:
  read: name resourceClaimName resourceClaimTemplateName
PodSchedulingGate:
  read: name
PodSchedulingGroup:
  read: podGroupName
PodSecurityContext:
  read: seccompProfile=SeccompProfile
  irrelevant: appArmorProfile=AppArmorProfile fsGroup fsGroupChangePolicy runAsGroup runAsNonRoot runAsUser
    seLinuxChangePolicy seLinuxOptions=SELinuxOptions supplementalGroups supplementalGroupsPolicy sysctls=Sysctl
    windowsOptions=WindowsSecurityContextOptions
Sysctl:
  irrelevant: name value
Toleration:
  read: effect key operator tolerationSeconds value
TopologySpreadConstraint:
  read: labelSelector=LabelSelector matchLabelKeys maxSkew minDomains nodeAffinityPolicy nodeTaintsPolicy topologyKey
    whenUnsatisfiable
Volume:
  read: awsElasticBlockStore=AWSElasticBlockStoreVolumeSource azureDisk=AzureDiskVolumeSource
    azureFile=AzureFileVolumeSource cinder=CinderVolumeSource csi=CSIVolumeSource emptyDir=EmptyDirVolumeSource
    ephemeral=EphemeralVolumeSource gcePersistentDisk=GCEPersistentDiskVolumeSource hostPath=HostPathVolumeSource
    image=ImageVolumeSource iscsi=ISCSIVolumeSource name persistentVolumeClaim=PersistentVolumeClaimVolumeSource
    portworxVolume=PortworxVolumeSource projected=ProjectedVolumeSource rbd=RBDVolumeSource
    vsphereVolume=VsphereVirtualDiskVolumeSource
  irrelevant: cephfs=CephFSVolumeSource configMap=ConfigMapVolumeSource downwardAPI=DownwardAPIVolumeSource
    fc=FCVolumeSource flexVolume=FlexVolumeSource flocker=FlockerVolumeSource gitRepo=GitRepoVolumeSource
    glusterfs=GlusterfsVolumeSource nfs=NFSVolumeSource photonPersistentDisk=PhotonPersistentDiskVolumeSource
    quobyte=QuobyteVolumeSource scaleIO=ScaleIOVolumeSource secret=SecretVolumeSource storageos=StorageOSVolumeSource
AWSElasticBlockStoreVolumeSource:
  read: fsType partition readOnly volumeID
AzureDiskVolumeSource:
  read: diskName diskURI kind readOnly
  irrelevant: cachingMode fsType
AzureFileVolumeSource:
  read: readOnly secretName shareName
CephFSVolumeSource:
  irrelevant: monitors path readOnly secretFile secretRef=LocalObjectReference user
CinderVolumeSource:
  read: fsType readOnly volumeID
  irrelevant: secretRef=LocalObjectReference
ConfigMapVolumeSource:
  irrelevant: defaultMode defaultUser items=KeyToPath name optional
KeyToPath:
  irrelevant: key mode path user
CSIVolumeSource:
  read: driver readOnly
  irrelevant: fsType nodePublishSecretRef=LocalObjectReference volumeAttributes
DownwardAPIVolumeSource:
  irrelevant: defaultMode defaultUser items=DownwardAPIVolumeFile
DownwardAPIVolumeFile:
  irrelevant: fieldRef=ObjectFieldSelector mode path resourceFieldRef=ResourceFieldSelector user
EmptyDirVolumeSource:
  read: medium
  irrelevant: mode sizeLimit
EphemeralVolumeSource:
  read: volumeClaimTemplate=PersistentVolumeClaimTemplate
PersistentVolumeClaimTemplate:
  read: metadata=ObjectMeta spec=PersistentVolumeClaimSpec
PersistentVolumeClaimSpec:
  read: accessModes resources=VolumeResourceRequirements selector=LabelSelector storageClassName
    volumeAttributesClassName volumeMode volumeName
  irrelevant: dataSource=TypedLocalObjectReference dataSourceRef=TypedObjectReference
TypedLocalObjectReference:
  irrelevant: apiGroup kind name
TypedObjectReference:
  irrelevant: apiGroup kind name namespace
VolumeResourceRequirements:
  read: limits requests
FCVolumeSource:
  irrelevant: fsType lun readOnly targetWWNs wwids
FlexVolumeSource:
  irrelevant: driver fsType options readOnly secretRef=LocalObjectReference
FlockerVolumeSource:
  irrelevant: datasetName datasetUUID
GCEPersistentDiskVolumeSource:
  read: fsType partition pdName readOnly
GitRepoVolumeSource:
  irrelevant: directory repository revision
GlusterfsVolumeSource:
  irrelevant: endpoints path readOnly
HostPathVolumeSource:
  irrelevant: path type
ImageVolumeSource:
  read: reference
  irrelevant: pullPolicy
ISCSIVolumeSource:
  read: iqn lun readOnly targetPortal
  irrelevant: chapAuthDiscovery chapAuthSession fsType initiatorName iscsiInterface portals
    secretRef=LocalObjectReference
NFSVolumeSource:
  irrelevant: path readOnly server
PersistentVolumeClaimVolumeSource:
  read: claimName readOnly
PhotonPersistentDiskVolumeSource:
  irrelevant: fsType pdID
PortworxVolumeSource:
  read: fsType readOnly volumeID
ProjectedVolumeSource:
  read: sources=VolumeProjection
  irrelevant: defaultMode defaultUser
VolumeProjection:
  read: podCertificate=PodCertificateProjection
  irrelevant: clusterTrustBundle=ClusterTrustBundleProjection configMap=ConfigMapProjection
    downwardAPI=DownwardAPIProjection secret=SecretProjection serviceAccountToken=ServiceAccountTokenProjection
ClusterTrustBundleProjection:
  irrelevant: labelSelector=LabelSelector name optional path signerName user
ConfigMapProjection:
  irrelevant: items=KeyToPath name optional
DownwardAPIProjection:
  irrelevant: items=DownwardAPIVolumeFile
PodCertificateProjection:
  read: keyType
  irrelevant: certificateChainPath credentialBundlePath keyPath maxExpirationSeconds signerName user userAnnotations
SecretProjection:
  irrelevant: items=KeyToPath name optional
ServiceAccountTokenProjection:
  irrelevant: audience expirationSeconds path user
QuobyteVolumeSource:
  irrelevant: group readOnly registry tenant user volume
RBDVolumeSource:
  read: image monitors pool readOnly
  irrelevant: fsType keyring secretRef=LocalObjectReference user
ScaleIOVolumeSource:
  irrelevant: fsType gateway protectionDomain readOnly secretRef=LocalObjectReference sslEnabled storageMode storagePool
    system volumeName
SecretVolumeSource:
  irrelevant: defaultMode defaultUser items=KeyToPath optional secretName
StorageOSVolumeSource:
  irrelevant: fsType readOnly secretRef=LocalObjectReference volumeName volumeNamespace
VsphereVirtualDiskVolumeSource:
  read: fsType storagePolicyID storagePolicyName volumePath
PodStatus:
  read: allocatedResources conditions=PodCondition containerStatuses=ContainerStatus
    extendedResourceClaimStatus=PodExtendedResourceClaimStatus
    extraNodeAllocatableResources=ExtraNodeAllocatableResource initContainerStatuses=ContainerStatus
    nodeAllocatableResourceClaimStatuses=NodeAllocatableResourceClaimStatus nominatedNodeName observedGeneration phase
    resize resourceClaimStatuses=PodResourceClaimStatus resources=ResourceRequirements startTime
  irrelevant: ephemeralContainerStatuses=ContainerStatus hostIP hostIPs=HostIP message podIP podIPs=PodIP qosClass
    reason volumeHealth=PodVolumeHealth volumeStatuses=PodVolumeStatus
PodCondition:
  read: lastTransitionTime message observedGeneration reason status type
  irrelevant: lastProbeTime
ContainerStatus:
  read: allocatedResources name resources=ResourceRequirements
  irrelevant: allocatedResourcesStatus=ResourceStatus containerID image imageID lastState=ContainerState ready
    restartCount started state=ContainerState stopSignal user=ContainerUser volumeMounts=VolumeMountStatus
ResourceStatus:
  irrelevant: name resources=ResourceHealth
ResourceHealth:
  irrelevant: health message resourceID
ContainerState:
  irrelevant: running=ContainerStateRunning terminated=ContainerStateTerminated waiting=ContainerStateWaiting
ContainerStateRunning:
  irrelevant: startedAt
ContainerStateTerminated:
  irrelevant: containerID exitCode finishedAt message reason signal startedAt
ContainerStateWaiting:
  irrelevant: message reason
ContainerUser:
  irrelevant: linux=LinuxContainerUser
LinuxContainerUser:
  irrelevant: gid supplementalGroups uid
VolumeMountStatus:
  irrelevant: mountPath name readOnly recursiveReadOnly volumeStatus=VolumeStatus
VolumeStatus:
  irrelevant: image=ImageVolumeStatus
ImageVolumeStatus:
  irrelevant: imageRef
PodExtendedResourceClaimStatus:
  read: requestMappings=ContainerExtendedResourceRequest resourceClaimName
ContainerExtendedResourceRequest:
  read: containerName requestName resourceName
HostIP:
  irrelevant: ip
NodeAllocatableResourceClaimStatus:
  read: containers mapping=NodeAllocatableMappedResources overhead=NodeAllocatableOverheadResources
  irrelevant: resourceClaimName
NodeAllocatableMappedResources:
  read: name quantity
NodeAllocatableOverheadResources:
  read: name perContainer perPod
PodIP:
  irrelevant: ip
PodResourceClaimStatus:
  read: name resourceClaimName
PodVolumeHealth:
  irrelevant: healthConditions=VolumeHealthCondition lastTransitionTime name
VolumeHealthCondition:
  irrelevant: message reason status
ExtraNodeAllocatableResource:
  read: containerName requests
  irrelevant: limits
PodVolumeStatus:
  irrelevant: healthStatus=VolumeHealthStatus hostPhase name
VolumeHealthStatus:
  irrelevant: healthConditions=VolumeHealthCondition lastTransitionTime
Node:
  apiVersion: v1
  read: apiVersion kind metadata=ObjectMeta spec=NodeSpec status=NodeStatus
# `podPreemptionPolicy` only restricts preemption for resizes, which Berth never does.
NodeSpec:
  read: providerID taints=Taint unschedulable
  irrelevant: configSource=NodeConfigSource externalID podCIDR podCIDRs podPreemptionPolicy=NodePodPreemptionPolicy
NodeConfigSource:
  irrelevant: configMap=ConfigMapNodeConfigSource
ConfigMapNodeConfigSource:
  irrelevant: kubeletConfigKey name namespace resourceVersion uid
NodePodPreemptionPolicy:
  irrelevant: disableResizePreemption
Taint:
  read: effect key timeAdded value
# Pods depend on `declaredFeatures`, and not on `features` or `runtimeHandlers`.
NodeStatus:
  read: allocatable capacity conditions=NodeCondition declaredFeatures images=ContainerImage
  irrelevant: addresses=NodeAddress config=NodeConfigStatus daemonEndpoints=NodeDaemonEndpoints features=NodeFeatures
    nodeInfo=NodeSystemInfo phase runtimeHandlers=NodeRuntimeHandler volumesAttached=AttachedVolume volumesInUse
NodeAddress:
  irrelevant: address type
NodeCondition:
  read: reason status type
  irrelevant: lastHeartbeatTime lastTransitionTime message
NodeConfigStatus:
  irrelevant: active=NodeConfigSource assigned=NodeConfigSource error lastKnownGood=NodeConfigSource
NodeDaemonEndpoints:
  irrelevant: kubeletEndpoint=DaemonEndpoint
DaemonEndpoint:
  irrelevant: Port
NodeFeatures:
  irrelevant: supplementalGroupsPolicy
ContainerImage:
  read: names sizeBytes
NodeSystemInfo:
  irrelevant: architecture bootID containerRuntimeVersion kernelVersion kubeProxyVersion kubeletVersion machineID
    operatingSystem osImage runningInUserNamespace swap=NodeSwapStatus systemUUID
NodeSwapStatus:
  irrelevant: capacity
NodeRuntimeHandler:
  irrelevant: features=NodeRuntimeHandlerFeatures name
NodeRuntimeHandlerFeatures:
  irrelevant: cgroupNamespaces recursiveReadOnlyMounts userNamespaces
AttachedVolume:
  irrelevant: devicePath name
Deployment:
  apiVersion: apps/v1
  read: apiVersion kind metadata=ObjectMeta spec=DeploymentSpec status=DeploymentStatus
# A simulation finds the end state, so the fields of workloads that only set a pace or a deadline are irrelevant.
DeploymentSpec:
  read: paused replicas selector=LabelSelector strategy=DeploymentStrategy template=PodTemplateSpec
  unsupported: scheduling
  irrelevant: minReadySeconds progressDeadlineSeconds revisionHistoryLimit
DeploymentStrategy:
  read: rollingUpdate=RollingUpdateDeployment type
RollingUpdateDeployment:
  read: maxSurge maxUnavailable
PodTemplateSpec:
  read: metadata=ObjectMeta spec=PodSpec
DeploymentStatus:
  read: conditions=DeploymentCondition
  irrelevant: availableReplicas collisionCount observedGeneration readyReplicas replicas terminatingReplicas
    unavailableReplicas updatedReplicas
DeploymentCondition:
  read: status type
  irrelevant: lastTransitionTime lastUpdateTime message reason
ReplicaSet:
  apiVersion: apps/v1
  read: apiVersion kind metadata=ObjectMeta spec=ReplicaSetSpec status=ReplicaSetStatus
ReplicaSetSpec:
  read: replicas selector=LabelSelector template=PodTemplateSpec
  irrelevant: minReadySeconds
ReplicaSetStatus:
  read: conditions=ReplicaSetCondition
  irrelevant: availableReplicas fullyLabeledReplicas observedGeneration readyReplicas replicas terminatingReplicas
ReplicaSetCondition:
  read: status type
  irrelevant: lastTransitionTime message reason
StatefulSet:
  apiVersion: apps/v1
  read: apiVersion kind metadata=ObjectMeta spec=StatefulSetSpec status=StatefulSetStatus
StatefulSetSpec:
  read: ordinals=StatefulSetOrdinals
    persistentVolumeClaimRetentionPolicy=StatefulSetPersistentVolumeClaimRetentionPolicy podManagementPolicy replicas
    selector=LabelSelector template=PodTemplateSpec updateStrategy=StatefulSetUpdateStrategy
    volumeClaimTemplates=PersistentVolumeClaim
  irrelevant: minReadySeconds revisionHistoryLimit serviceName
StatefulSetOrdinals:
  read: start
StatefulSetPersistentVolumeClaimRetentionPolicy:
  read: whenScaled
  irrelevant: whenDeleted
StatefulSetUpdateStrategy:
  read: rollingUpdate=RollingUpdateStatefulSetStrategy type
RollingUpdateStatefulSetStrategy:
  read: maxUnavailable partition
PersistentVolumeClaim:
  read: metadata=ObjectMeta spec=PersistentVolumeClaimSpec status=PersistentVolumeClaimStatus
  irrelevant: apiVersion kind
PersistentVolumeClaimStatus:
  read: accessModes capacity phase
  irrelevant: allocatedResourceStatuses allocatedResources conditions=PersistentVolumeClaimCondition
    currentVolumeAttributesClassName healthStatus=VolumeHealthStatus modifyVolumeStatus=ModifyVolumeStatus
PersistentVolumeClaimCondition:
  irrelevant: lastProbeTime lastTransitionTime message reason status type
ModifyVolumeStatus:
  irrelevant: status targetVolumeAttributesClassName
StatefulSetStatus:
  read: conditions=StatefulSetCondition updateRevision
  irrelevant: availableReplicas collisionCount currentReplicas currentRevision observedGeneration readyReplicas replicas
    updatedReplicas
StatefulSetCondition:
  read: status type
  irrelevant: lastTransitionTime message reason
DaemonSet:
  apiVersion: apps/v1
  read: apiVersion kind metadata=ObjectMeta spec=DaemonSetSpec status=DaemonSetStatus
DaemonSetSpec:
  read: selector=LabelSelector template=PodTemplateSpec updateStrategy=DaemonSetUpdateStrategy
  irrelevant: minReadySeconds revisionHistoryLimit
DaemonSetUpdateStrategy:
  read: rollingUpdate=RollingUpdateDaemonSet type
RollingUpdateDaemonSet:
  read: maxSurge maxUnavailable
DaemonSetStatus:
  read: conditions=DaemonSetCondition
  irrelevant: collisionCount currentNumberScheduled desiredNumberScheduled numberAvailable numberMisscheduled
    numberReady numberUnavailable observedGeneration updatedNumberScheduled
DaemonSetCondition:
  read: status type
  irrelevant: lastTransitionTime message reason
Job:
  apiVersion: batch/v1
  read: apiVersion kind metadata=ObjectMeta spec=JobSpec status=JobStatus
JobSpec:
  read: backoffLimit backoffLimitPerIndex completionMode completions managedBy manualSelector parallelism
    podFailurePolicy=PodFailurePolicy selector=LabelSelector suspend template=PodTemplateSpec
  unsupported: scheduling
  irrelevant: activeDeadlineSeconds maxFailedIndexes podReplacementPolicy successPolicy=SuccessPolicy
    ttlSecondsAfterFinished
PodFailurePolicy:
  read: rules=PodFailurePolicyRule
# A simulation does not know how containers exit.
PodFailurePolicyRule:
  read: action onPodConditions=PodFailurePolicyOnPodConditionsPattern
  irrelevant: name onExitCodes=PodFailurePolicyOnExitCodesRequirement
PodFailurePolicyOnExitCodesRequirement:
  irrelevant: containerName operator values
PodFailurePolicyOnPodConditionsPattern:
  read: status type
SuccessPolicy:
  irrelevant: rules=SuccessPolicyRule
SuccessPolicyRule:
  irrelevant: succeededCount succeededIndexes
JobStatus:
  read: completedIndexes completionTime conditions=JobCondition failed failedIndexes succeeded
  irrelevant: active ready startTime terminating uncountedTerminatedPods=UncountedTerminatedPods
JobCondition:
  read: status type
  irrelevant: lastProbeTime lastTransitionTime message reason
UncountedTerminatedPods:
  irrelevant: failed succeeded
CronJob:
  apiVersion: batch/v1
  read: apiVersion kind metadata=ObjectMeta spec=CronJobSpec status=CronJobStatus
# One run is simulated, as if it started now.
CronJobSpec:
  read: concurrencyPolicy jobTemplate=JobTemplateSpec suspend
  irrelevant: failedJobsHistoryLimit schedule startingDeadlineSeconds successfulJobsHistoryLimit timeZone
JobTemplateSpec:
  read: spec=JobSpec
  irrelevant: metadata=ObjectMeta
CronJobStatus:
  irrelevant: active=ObjectReference lastScheduleTime lastSuccessfulTime
ObjectReference:
  irrelevant: apiVersion fieldPath kind name namespace resourceVersion uid
ReplicationController:
  apiVersion: v1
  read: apiVersion kind metadata=ObjectMeta spec=ReplicationControllerSpec status=ReplicationControllerStatus
ReplicationControllerSpec:
  read: replicas selector template=PodTemplateSpec
  irrelevant: minReadySeconds
ReplicationControllerStatus:
  read: conditions=ReplicationControllerCondition
  irrelevant: availableReplicas fullyLabeledReplicas observedGeneration readyReplicas replicas
ReplicationControllerCondition:
  read: status type
  irrelevant: lastTransitionTime message reason
PodGroup:
  apiVersion: scheduling.k8s.io/v1beta1
  read: apiVersion kind metadata=ObjectMeta spec=PodGroupSpec status=PodGroupStatus
# `workloadRef` only records the template that the group was created from.
PodGroupSpec:
  read: disruptionMode=DisruptionMode preemptionPolicy priority priorityClassName
    schedulingConstraints=PodGroupSchedulingConstraints schedulingPolicy=PodGroupSchedulingPolicy
  unsupported: parentCompositePodGroupName resourceClaims
  irrelevant: workloadRef=WorkloadReference
# `single` and `basic` are what applies without `all` and `gang`.
DisruptionMode:
  read: all
  irrelevant: single
PodGroupSchedulingConstraints:
  read: topology=TopologyConstraint
TopologyConstraint:
  read: key
PodGroupSchedulingPolicy:
  read: gang=GangSchedulingPolicy
  irrelevant: basic
GangSchedulingPolicy:
  read: minCount
WorkloadReference:
  irrelevant: templateName workloadName
PodGroupStatus:
  read: conditions=Condition
  irrelevant: resourceClaimStatuses=PodGroupResourceClaimStatus
Condition:
  read: lastTransitionTime message observedGeneration reason status type
PodGroupResourceClaimStatus:
  irrelevant: name resourceClaimName
ResourceSlice:
  apiVersion: resource.k8s.io/v1
  read: apiVersion kind metadata=ObjectMeta spec=ResourceSliceSpec
# `skipNodeOperations` is unsupported only while its gate is off. `partitionTypeAttribute` only groups status reports.
ResourceSliceSpec:
  read: allNodes devices=Device driver nodeName nodeSelector=NodeSelector perDeviceNodeSelection pool=ResourcePool
    sharedCounters=CounterSet
  unsupported: skipNodeOperations
  irrelevant: partitionTypeAttribute
Device:
  read: allNodes allowMultipleAllocations attributes=*DeviceAttribute bindingConditions bindingFailureConditions
    bindsToNode capacity=*DeviceCapacity consumesCounters=DeviceCounterConsumption name nodeName
    nodeSelector=NodeSelector taints=DeviceTaint
  unsupported: nodeAllocatableResources
DeviceAttribute:
  read: bool bools int ints string strings version versions
DeviceCapacity:
  read: requestPolicy=CapacityRequestPolicy value
CapacityRequestPolicy:
  read: default validRange=CapacityRequestPolicyRange validValues
CapacityRequestPolicyRange:
  read: max min step
DeviceCounterConsumption:
  read: counterSet counters=*CounterRequirement
  unsupported: compatibilityGroups
CounterRequirement:
  read: value
  unsupported: valueFrom
DeviceTaint:
  read: effect key value
  irrelevant: timeAdded
ResourcePool:
  read: generation name resourceSliceCount
CounterSet:
  read: counters=*Counter name
Counter:
  read: value
  unsupported: consumptionPolicy
ResourceClaim:
  apiVersion: resource.k8s.io/v1
  read: apiVersion kind metadata=ObjectMeta spec=ResourceClaimSpec status=ResourceClaimStatus
ResourceClaimSpec:
  read: devices=DeviceClaim
DeviceClaim:
  read: config=DeviceClaimConfiguration constraints=DeviceConstraint requests=DeviceRequest
DeviceClaimConfiguration:
  read: opaque=OpaqueDeviceConfiguration requests
OpaqueDeviceConfiguration:
  read: driver parameters
DeviceConstraint:
  read: distinctAttribute matchAttribute requests
DeviceRequest:
  read: exactly=ExactDeviceRequest firstAvailable=DeviceSubRequest name
ExactDeviceRequest:
  read: adminAccess allocationMode capacity=CapacityRequirements count deviceClassName selectors=DeviceSelector
    tolerations=DeviceToleration
  unsupported: derivedAttributes
CapacityRequirements:
  read: requests
DeviceSelector:
  read: cel=CELDeviceSelector
CELDeviceSelector:
  read: expression
DeviceToleration:
  read: effect key operator tolerationSeconds value
DeviceSubRequest:
  read: allocationMode capacity=CapacityRequirements count deviceClassName name selectors=DeviceSelector
    tolerations=DeviceToleration
  unsupported: derivedAttributes
ResourceClaimStatus:
  read: allocation=AllocationResult devices=AllocatedDeviceStatus reservedFor=ResourceClaimConsumerReference
AllocationResult:
  read: allocationTimestamp devices=DeviceAllocationResult nodeSelector=NodeSelector
DeviceAllocationResult:
  read: config=DeviceAllocationConfiguration results=DeviceRequestAllocationResult
DeviceAllocationConfiguration:
  read: opaque=OpaqueDeviceConfiguration requests source
DeviceRequestAllocationResult:
  read: adminAccess bindingConditions bindingFailureConditions consumedCapacity device driver pool request shareID
    skipNodeOperations tolerations=DeviceToleration
  unsupported: consumedCounters
# kube-scheduler matches binding conditions by driver, pool and device.
AllocatedDeviceStatus:
  read: conditions=Condition data device driver networkData=NetworkDeviceData pool
  irrelevant: shareID
NetworkDeviceData:
  irrelevant: hardwareAddress interfaceName ips
ResourceClaimConsumerReference:
  read: apiGroup name resource uid
ResourceClaimTemplate:
  apiVersion: resource.k8s.io/v1
  read: apiVersion kind metadata=ObjectMeta spec=ResourceClaimTemplateSpec
ResourceClaimTemplateSpec:
  read: metadata=ObjectMeta spec=ResourceClaimSpec
DeviceClass:
  apiVersion: resource.k8s.io/v1
  read: apiVersion kind metadata=ObjectMeta spec=DeviceClassSpec
DeviceClassSpec:
  read: config=DeviceClassConfiguration extendedResourceName selectors=DeviceSelector
  unsupported: extendedResourceRequest
DeviceClassConfiguration:
  read: opaque=OpaqueDeviceConfiguration
DeviceTaintRule:
  apiVersion: resource.k8s.io/v1
  read: apiVersion kind metadata=ObjectMeta spec=DeviceTaintRuleSpec
  irrelevant: status=DeviceTaintRuleStatus
DeviceTaintRuleSpec:
  read: deviceSelector=DeviceTaintSelector taint=DeviceTaint
# An empty selector selects all devices too.
DeviceTaintSelector:
  read: device driver pool
  irrelevant: all
DeviceTaintRuleStatus:
  irrelevant: conditions=Condition
