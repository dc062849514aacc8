# PodGroup, Queue and HyperNode, for clusters without Volcano. Install with `kubectl create`, which does not replace existing CRDs.
# Unknown fields are preserved, so that Berth can report an unsupported feature instead of never seeing it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: podgroups.scheduling.volcano.sh
spec:
  group: scheduling.volcano.sh
  scope: Namespaced
  names: {kind: PodGroup, plural: podgroups, singular: podgroup, shortNames: [pg]}
  versions:
    - name: v1beta1
      served: true
      storage: true
      # No status subresource: Volcano's clients write the status through the object.
      additionalPrinterColumns:
        - {name: Status, type: string, jsonPath: .status.phase}
        - {name: MinMember, type: integer, jsonPath: .spec.minMember}
        - {name: Running, type: integer, jsonPath: .status.running}
        - {name: Queue, type: string, jsonPath: .spec.queue}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: Pods that are scheduled together. A pod joins with the annotation scheduling.k8s.io/group-name.
          type: object
          x-kubernetes-preserve-unknown-fields: true
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                minMember:
                  description: No member is bound unless this many can run.
                  type: integer
                  format: int32
                  minimum: 0
                minTaskMember:
                  description: The minimum for each role, as named by the pod annotation volcano.sh/task-spec.
                  type: object
                  additionalProperties: {type: integer, format: int32}
                minResources:
                  description: The resources that must be available before the group is enqueued.
                  type: object
                  additionalProperties:
                    x-kubernetes-int-or-string: true
                    pattern: '^[+-]?(\d+\.?\d*|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d+)?$'
                queue:
                  description: The Queue that the group belongs to.
                  type: string
                  default: default
                priorityClassName:
                  description: The PriorityClass of the group.
                  type: string
                networkTopology: &topology
                  description: How far apart the pods may be, for the network-topology-aware plugin.
                  type: object
                  x-kubernetes-validations:
                    - rule: "!has(self.highestTierAllowed) || !has(self.highestTierName) || self.highestTierName == ''"
                      message: set either highestTierAllowed or highestTierName
                  properties:
                    mode:
                      description: With hard, all pods share a HyperNode within the limit. With soft, they are as close as possible.
                      type: string
                      enum: [hard, soft]
                      default: hard
                    highestTierAllowed:
                      description: The highest tier of that HyperNode.
                      type: integer
                      minimum: 0
                    highestTierName:
                      description: The same limit, as the tierName of HyperNodes.
                      type: string
                      maxLength: 253
                subGroupPolicy:
                  description: Divides the pods into sub-groups, each of which starts as a whole. A pod joins the first policy that matches.
                  type: array
                  items:
                    type: object
                    properties:
                      name: {type: string, maxLength: 253}
                      subGroupSize:
                        description: The number of pods that a sub-group needs.
                        type: integer
                        format: int32
                        minimum: 1
                        default: 1
                      minSubGroups:
                        description: No member is bound unless this many of the policy's sub-groups can run.
                        type: integer
                        format: int32
                        minimum: 0
                        default: 0
                      matchLabelKeys:
                        description: Pods with the same values of these labels form a sub-group.
                        type: array
                        items: {type: string}
                      networkTopology: *topology
                      labelSelector:
                        description: The pods that the policy applies to.
                        type: object
                        properties:
                          matchLabels:
                            type: object
                            additionalProperties: {type: string}
                          matchExpressions:
                            type: array
                            items:
                              type: object
                              required: [key, operator]
                              properties:
                                key: {type: string}
                                operator: {type: string}
                                values: {type: array, items: {type: string}}
            status:
              description: The phase, conditions and pod counts, written by the scheduler.
              type: object
              x-kubernetes-preserve-unknown-fields: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: queues.scheduling.volcano.sh
spec:
  group: scheduling.volcano.sh
  scope: Cluster
  names: {kind: Queue, plural: queues, singular: queue, shortNames: [q]}
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: State, type: string, jsonPath: .status.state}
        - {name: Weight, type: integer, jsonPath: .spec.weight}
        - {name: Parent, type: string, jsonPath: .spec.parent}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: A share of the cluster for PodGroups.
          type: object
          x-kubernetes-preserve-unknown-fields: true
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              default: {}
              properties:
                weight:
                  description: The relative share under the proportion plugin.
                  type: integer
                  minimum: 1
                  maximum: 65535
                  default: 1
                capability:
                  description: The upper limit of allocated resources.
                  type: object
                  additionalProperties: &quantity
                    x-kubernetes-int-or-string: true
                    pattern: '^[+-]?(\d+\.?\d*|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d+)?$'
                deserved:
                  description: The share under the capacity plugin. Other queues may reclaim what exceeds it.
                  type: object
                  additionalProperties: *quantity
                guarantee:
                  description: The resources that other queues may not use.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    resource:
                      type: object
                      additionalProperties: *quantity
                reclaimable:
                  description: Whether other queues may evict this queue's pods. Unset means true.
                  type: boolean
                priority:
                  description: Queues with a higher priority are served first.
                  type: integer
                  format: int32
                  minimum: 0
                parent:
                  description: The parent queue, for hierarchical capacity.
                  type: string
                affinity:
                  description: The node groups to use or avoid, for the nodegroup plugin.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
            status:
              description: The state, allocated resources and PodGroup counts.
              type: object
              x-kubernetes-preserve-unknown-fields: true
              default: {}
              properties:
                state:
                  type: string
                  enum: [Open, Closed, Closing, Unknown]
                  default: Open
---
# Only the network-topology-aware plugin needs this one.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: hypernodes.topology.volcano.sh
spec:
  group: topology.volcano.sh
  scope: Cluster
  names: {kind: HyperNode, plural: hypernodes, singular: hypernode, shortNames: [hn]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Tier, type: integer, jsonPath: .spec.tier}
        - {name: TierName, type: string, jsonPath: .spec.tierName}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: A network domain, such as a rack or a spine.
          type: object
          properties:
            spec:
              type: object
              required: [tier]
              properties:
                tier:
                  description: The level in the tree. A lower tier has faster links.
                  type: integer
                  minimum: 0
                tierName:
                  description: A name for the tier, which PodGroups can use as highestTierName.
                  type: string
                  maxLength: 253
                members:
                  description: The nodes, or the HyperNodes of a lower tier.
                  type: array
                  minItems: 1
                  items:
                    type: object
                    required: [type]
                    properties:
                      type: {type: string, enum: [Node, HyperNode]}
                      selector:
                        description: Exactly one way to select the members. A HyperNode is selected by exactMatch.
                        type: object
                        minProperties: 1
                        maxProperties: 1
                        properties:
                          exactMatch:
                            type: object
                            required: [name]
                            properties:
                              name:
                                type: string
                                maxLength: 253
                                pattern: '^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$'
                          regexMatch:
                            description: The nodes whose names contain a match of an RE2 pattern.
                            type: object
                            required: [pattern]
                            properties:
                              pattern: {type: string, minLength: 1}
                          labelMatch:
                            description: The nodes with these labels.
                            type: object
                            properties:
                              matchLabels:
                                type: object
                                additionalProperties: {type: string}
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  required: [key, operator]
                                  properties:
                                    key: {type: string}
                                    operator: {type: string}
                                    values: {type: array, items: {type: string}}
            status:
              description: Written by Volcano's controller. Berth neither reads nor writes it.
              type: object
              x-kubernetes-preserve-unknown-fields: true
