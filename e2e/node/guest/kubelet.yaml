apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
authentication:
  x509: {clientCAFile: /etc/kubernetes/ca.crt}
tlsCertFile: /etc/kubernetes/kubelet.crt
tlsPrivateKeyFile: /etc/kubernetes/kubelet.key
# Nothing serves DNS. Without an address the kubelet warns about every pod.
clusterDNS: [10.0.0.10]
clusterDomain: cluster.local
runtimeRequestTimeout: 10m
makeIPTablesUtilChains: false
# No image can be pulled again.
imageGCHighThresholdPercent: 100
