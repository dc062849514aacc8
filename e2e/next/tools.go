//go:build tools

// Package next names the commands of the next Kubernetes release, which are built from this module.
package next

import (
	_ "k8s.io/kubernetes/cmd/kube-apiserver"
	_ "k8s.io/kubernetes/cmd/kube-scheduler"
)
