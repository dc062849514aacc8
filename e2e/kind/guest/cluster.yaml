# The two schedulable nodes that the smoke suite needs. There is no image for CoreDNS.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
  - role: control-plane
    kubeadmConfigPatches:
      - |
        kind: InitConfiguration
        nodeRegistration: {taints: []}
        skipPhases: [preflight, addon/coredns]
  - role: worker
