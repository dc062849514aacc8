# `make help` lists the targets. `make run` and `make test` need only Python 3.11 or newer; CONTRIBUTING.md has the rest.
SHELL := /bin/bash
PYTHON ?= python3
VENV := .venv
BIN := $(VENV)/bin
N ?= 2000
PROFILE ?=
SEED ?= 1
NODES ?= 5
PARALLEL ?= 2
PORT := 10259
SETS ?= 300
SCENARIOS ?= 200
FAULTS ?= 1000
FUZZ_SECONDS ?= 60
KIND_FLAGS ?=
KUBERNETES ?= 1.31 1.32 1.33 1.34 1.35 1.36
COMPILED := hatch_build.py scheduler/kernels/_compiled.c
PIP_FLAGS := --disable-pip-version-check --quiet
LOCK := uv pip compile --quiet --universal --python-version 3.11 --generate-hashes --no-emit-index-url --no-header \
	--no-annotate --upgrade

# Only a KUBECONFIG on make's command line selects a cluster: an exported one may well name production.
# The shell expands the value, so it may contain spaces and quotes. zsh and sh leave a "~" after "=" to us.
override CLUSTER :=
ifeq ($(origin KUBECONFIG),command line)
ifneq ($(KUBECONFIG),)
override CLUSTER := "$${KUBECONFIG/\#\~\//$$HOME/}"
endif
endif

.DEFAULT_GOAL := help
.PHONY: help run venv dev test check lint format types contracts unit conformance e2e tools cluster cluster-down kind \
	bench bench-micro bench-previous sessions coverage lock manifests krew image clean \
	test-all test-older test-next prerequisites smoke chaos fuzz kind-down workloads outcomes gangs e2e-long node advice

help: ## list the targets
	@awk 'BEGIN {FS = ":.*## "; print "usage: make TARGET [NAME=VALUE ...]\n"} \
	  /^[a-z0-9-]+:.*## / {printf "  %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

run: $(VENV)/.run ## schedule deploy/examples in process; with KUBECONFIG=FILE schedule that cluster
ifdef CLUSTER
	@exec $(BIN)/berth run --kubeconfig $(CLUSTER) --authentication-kubeconfig $(CLUSTER) \
	  --authorization-kubeconfig $(CLUSTER) --bind-address 127.0.0.1 --secure-port $(PORT) -v 2
else
	@$(BIN)/berth demo
endif

venv: $(VENV)/.run ## make .venv with the `berth` command
dev: $(VENV)/.dev ## the same with everything that tests and lint need

$(VENV)/bin/python:
	@$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 11) and "Berth needs Python 3.11 or newer; this is " + sys.version.split()[0] + ". Name another one: make PYTHON=python3.13 ...")'
	$(PYTHON) -m venv $(VENV)

$(VENV)/.run: requirements.lock requirements-build.lock pyproject.toml $(COMPILED) | $(VENV)/bin/python
	$(BIN)/pip install $(PIP_FLAGS) --require-hashes -r requirements-build.lock
	$(BIN)/python hatch_build.py requirements.lock > $(VENV)/requirements.lock
	$(BIN)/pip install $(PIP_FLAGS) --require-hashes -r $(VENV)/requirements.lock
	$(BIN)/pip install $(PIP_FLAGS) --no-build-isolation --no-deps -e .
	@touch $@

$(VENV)/.dev: requirements-dev.lock $(VENV)/.run
	$(BIN)/pip install $(PIP_FLAGS) --require-hashes -r requirements-dev.lock
	@touch $@

$(VENV)/.fuzz: requirements-fuzz.lock $(VENV)/.dev
	$(BIN)/pip install $(PIP_FLAGS) --require-hashes -r requirements-fuzz.lock
	@touch $@

test: check unit ## lint, types, unit and property tests, recorded conformance; needs only Python

test-all: prerequisites test ## also live conformance, end-to-end tests and the oldest supported Kubernetes
	$(MAKE) -j1 tools e2e test-older bench-previous KUBERNETES=1.31

prerequisites: $(VENV)/.dev
	bash .ci/prerequisites $(BIN)/python

test-older: $(VENV)/.dev ## the smoke suite on older API servers (KUBERNETES="1.31 1.34"; default: 1.31 to 1.36)
	for version in $(KUBERNETES); do \
	  echo "Kubernetes $$version"; \
	  BERTH_E2E_KUBERNETES=$$version $(BIN)/pytest e2e/test_smoke.py e2e/test_watches.py -k "smoke or current" || exit; \
	done

test-next: $(VENV)/.dev ## on the next Kubernetes: the smoke suite, and Berth against its kube-scheduler (SEED=1)
	BERTH_E2E_KUBERNETES=1.38 BERTH_E2E_SEED=$(SEED) $(BIN)/pytest e2e/test_smoke.py e2e/test_field_inventory.py e2e/test_next*.py

smoke: $(VENV)/.run ## check the Berth that runs in the cluster of KUBECONFIG=FILE
	@$(BIN)/python -m e2e.smoke --kubeconfig $(or $(CLUSTER),$(error name the cluster: make smoke KUBECONFIG=FILE))

chaos: $(VENV)/.dev ## FAULTS=1000 random faults (SEED=1) against two replicas beside kube-scheduler, with a checker
	$(BIN)/python -m e2e.chaos --faults $(FAULTS) --seed $(SEED)

fuzz: $(VENV)/.fuzz ## fuzz each parser and the C kernels for FUZZ_SECONDS=60 (Linux, gcc with sanitizers)
	$(BIN)/python -m e2e.fuzz --seconds $(FUZZ_SECONDS)

check: lint types contracts ## lint, types and import contracts

lint: $(VENV)/.dev ## ruff: rules and format
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .

format: $(VENV)/.dev ## let ruff fix and format
	$(BIN)/ruff check --fix .
	$(BIN)/ruff format .

types: $(VENV)/.dev ## mypy, strictly
	$(BIN)/mypy

contracts: $(VENV)/.dev ## imports go one way
	$(BIN)/lint-imports

# Not "?=": an exported variable with one of these short names must not narrow the tests.
T = tests
K =
BASE =
UNIT_FLAGS = -p tests.selection.workers -n auto --dist worksteal$(if $(K), -k "$$K")

unit: $(VENV)/.dev ## unit and property tests; select paths with T=tests/queue, and names with K=backoff
	$(BIN)/pytest $(T) $(UNIT_FLAGS)

.PHONY: changed
changed: $(VENV)/.dev ## the unit tests of the files changed since BASE=main, committed or not; also takes K
	@$(BIN)/python -m tests.selection.changed $(if $(BASE),--base="$$BASE") -- $(UNIT_FLAGS)

conformance: $(VENV)/.dev ## N=2000 generated cases of each profile (or PROFILE=spread), against the real scheduler's code
	$(BIN)/python -m e2e.oracle.conformance -n $(N) --seed $(SEED) $(if $(PROFILE),--profile $(PROFILE))

coverage: $(VENV)/.dev ## Go coverage of kube-scheduler's plugins by the generated cases
	$(BIN)/python -m e2e.oracle.coverage -n 1000

sessions: $(VENV)/.dev ## Berth through all sessions recorded with kube-scheduler (a minute each; PARALLEL=2)
	$(BIN)/python -m e2e.sessions check --parallel $(PARALLEL)

workloads: $(VENV)/.dev ## SETS=300 generated sets of workloads: simulated pods against those of the real controllers
	$(BIN)/python -m e2e.workloads --sets $(SETS) --seed $(SEED)

outcomes: $(VENV)/.dev ## SCENARIOS=200 generated changes: simulated end state and verdict against a real control plane
	$(BIN)/python -m e2e.outcomes --scenarios $(SCENARIOS) --seed $(SEED)

advice: $(VENV)/.dev ## N=2000 generated cases (SEED=1): each suggestion, applied to the input, must place its pod
	$(BIN)/python -m tests.advice -n $(N) --seed $(SEED) --parallel $(PARALLEL)

gangs: $(VENV)/.dev ## Berth through all gang scenarios recorded with kube-scheduler
	$(BIN)/python -m e2e.gangs check

e2e: $(VENV)/.dev tools ## end to end, on the real etcd and kube-apiserver
	$(BIN)/pytest e2e -m "not long and not alone" -n $(PARALLEL) --dist loadgroup --durations 10
	$(BIN)/pytest e2e -m "not long and alone"

e2e-long: $(VENV)/.dev tools ## the long end-to-end scenarios; `make e2e` has one of each kind
	$(BIN)/pytest e2e -m long

node: $(VENV)/.dev tools ## the image and the chart under a real kubelet, in a QEMU guest (needs root and Debian)
	$(BIN)/python -m e2e.node

tools: $(VENV)/.dev ## build etcd, kube-apiserver, kube-scheduler, ... (once; over half an hour on two cores)
	$(BIN)/python -m e2e.tools build

cluster: $(VENV)/.dev ## leave a real control plane running, with NODES=5 hollow nodes and a kubeconfig
	$(BIN)/python -m e2e.controlplane up --nodes $(NODES) --dir .cluster

cluster-down: $(VENV)/.dev ## end it
	$(BIN)/python -m e2e.controlplane down --dir .cluster

kind: $(VENV)/.run ## install or update Berth in a four-node kind cluster and run the smoke suite (needs Docker)
	$(BIN)/python -m e2e.kind up $(KIND_FLAGS)

kind-down: $(VENV)/.run ## delete the kind cluster
	$(BIN)/python -m e2e.kind down $(KIND_FLAGS)

.PHONY: kind-guest
kind-guest: $(VENV)/.dev ## `make kind` on the last commit, with real Docker and kind in a QEMU guest (needs root and Debian)
	$(BIN)/python -m e2e.kind.guest

bench: $(VENV)/.dev ## Berth and kube-scheduler side by side on the real API server; the results also in build/bench.json
	$(BIN)/python -m e2e.perf.bench --stages --json build/bench.json

bench-micro: $(VENV)/.dev ## the scheduling cycle alone
	$(BIN)/python -m e2e.perf.micro

bench-previous: $(VENV)/.dev ## the scheduling cycle alone against the previous commit: a report
	$(BIN)/python -m e2e.perf.previous

lock: ## pin the newest versions that pyproject.toml allows (needs uv)
	$(LOCK) pyproject.toml -o requirements.lock
	$(LOCK) --group build -o requirements-build.lock
	$(LOCK) pyproject.toml --group dev -o requirements-dev.lock
	$(LOCK) --group fuzz -o requirements-fuzz.lock

manifests: $(VENV)/.dev ## render charts/berth into deploy/berth.yaml
	"$$($(BIN)/python -m e2e.tools path helm)" template berth charts/berth --namespace kube-system \
	  --skip-tests --include-crds > deploy/berth.yaml

.PHONY: reference
reference: $(VENV)/.dev ## write the reference of commands, feature gates and metrics in docs/ from the code
	$(BIN)/python -m tests.docs.reference

krew: ## make the krew plugin's archive and manifest (SITE=https://... where the project is published)
	$(PYTHON) deploy/krew/release.py $(SITE)

image: ## build the container image (needs Docker)
	docker build --tag berth:dev .

clean: ## remove what can be made again
	rm -rf $(VENV) .pytest_cache .mypy_cache .ruff_cache .hypothesis .import_linter_cache dist build
