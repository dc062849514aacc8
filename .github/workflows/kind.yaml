name: kind

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      KUBECONFIG: ${{ github.workspace }}/.cluster/kind/kubeconfig
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - uses: actions/setup-go@v6
        with:
          go-version-file: e2e/go.mod
          cache-dependency-path: e2e/*/go.sum
      - run: make kind
      - run: helm test berth --namespace kube-system
      - run: .venv/bin/berth pending -A
      - if: failure()
        run: kubectl logs --namespace kube-system --selector app.kubernetes.io/name=berth --prefix --tail=-1
