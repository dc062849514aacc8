apiVersion: v2
name: berth
description: Berth, a secondary Kubernetes scheduler that takes kube-scheduler's decisions, scores every node and explains each decision
type: application
version: 0.1.0
appVersion: "0.1.0"
kubeVersion: ">=1.31.0-0"
keywords:
  - kubernetes
  - scheduler
annotations:
  artifacthub.io/category: integration-delivery
  artifacthub.io/license: Apache-2.0
