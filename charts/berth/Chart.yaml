apiVersion: v2
name: berth
description: Berth, a secondary Kubernetes scheduler with kube-scheduler's filters and scores, every node scored and each decision explained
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
