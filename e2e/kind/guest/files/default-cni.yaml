# kind must create something here. prepare-node sets up the network.
apiVersion: v1
kind: ServiceAccount
metadata: {name: kindnet, namespace: kube-system}
