"""Simulations of pods and groups with the fields of Kubernetes 1.38."""

import json

import pytest

from tests.cli.runs import CONFIG, small_cluster

NEW, GANGS = "--emulated-version=1.38", "--feature-gates=GenericWorkload=true"
CLASS = (
    "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 9, preemptionPolicy: %s}"
)
GROUP = """{apiVersion: scheduling.k8s.io/v1beta1, kind: PodGroup, metadata: {name: g, namespace: default},
  spec: {schedulingPolicy: {gang: {minCount: 1}}, %s}}"""
MEMBER = "priorityClassName: high, schedulingGroup: {podGroupName: g}"


def pod(spec="", *, cpu=2, limits="", status=""):
    container = f"{{name: c, resources: {{requests: {{cpu: {cpu}}}, limits: {{{limits}}}}}}}"
    fields = f"spec: {{containers: [{container}], {spec}}}, status: {{{status}}}"
    return f"{{apiVersion: v1, kind: Pod, metadata: {{name: p}}, {fields}}}"


def given(run, *documents, name="input.yaml"):
    return "-f", run.write(name, "\n---\n".join(documents))


def result(run, *arguments):
    """Return each pod's node, and the findings' messages."""
    assert run(*arguments, "-o", "json") == 0, run.err
    found = json.loads(run.out)
    return {one["pod"]: one["node"] for one in found["decisions"]}, [
        one["message"] for one in found.get("findings", ())
    ]


class TestGroupPolicy:
    @pytest.mark.parametrize("flags", [(), (NEW,)])
    def test_never_evicts_nothing_and_the_advice_places_the_group(self, run, flags):
        def files(policy):
            group = GROUP % f"priorityClassName: high, preemptionPolicy: {policy}"
            return given(run, small_cluster(1), CLASS % policy, group, pod(MEMBER))

        assert result(run, *files("Never"), GANGS, *flags)[0] == {"default/p": None}
        assert run(*files("Never"), GANGS, *flags) == 0
        assert "a PriorityClass that has preemptionPolicy: PreemptLowerPriority, which evicts 1 pod" in run.out
        assert result(run, *files("PreemptLowerPriority"), GANGS, *flags)[0]["default/p"] == "n1"

    @pytest.mark.parametrize(("flags", "node"), [((), "n1"), ((NEW,), None)])
    def test_a_group_gets_the_policy_of_its_class_from_1_38(self, run, flags, node):
        member = pod("priority: 9, schedulingGroup: {podGroupName: g}")
        files = given(run, small_cluster(1), CLASS % "Never", GROUP % "priorityClassName: high", member)
        assert result(run, *files, GANGS, *flags)[0]["default/p"] == node

    def test_1_38_refuses_a_policy_that_is_not_that_of_the_class(self, run):
        assert run(*given(run, small_cluster(1), GROUP % "preemptionPolicy: Never"), GANGS, NEW) == 2
        assert "Never differs from PreemptLowerPriority" in run.err

    @pytest.mark.parametrize("flags", [(), (NEW,)])
    def test_copies_agree_with_their_group(self, run, flags):
        group = GROUP % "priority: 0, preemptionPolicy: PreemptLowerPriority"
        copied = given(run, group, pod("schedulingGroup: {podGroupName: g}"), name="gang.yaml")[1]
        assert run(*given(run, small_cluster(2)), "--fill", copied, GANGS, *flags) == 0
        assert "2 copies of default/g fit" in run.out


class TestLimits:
    def test_swap_is_accepted_and_not_counted(self, run):
        files = given(run, small_cluster(2), pod(limits="swap: 1Gi"))
        assert result(run, *files, NEW) == ({"default/p": "n2"}, [])
        assert "before 1.38 rejects limits on pids and swap, as in default/p" in result(run, *files)[1][0]

    def test_pids_needs_a_node_feature(self, run):
        nodes = small_cluster(2).replace("status: {", "status: {declaredFeatures: [PerPodPIDLimit], ", 1)
        files = given(run, nodes, pod("resources: {limits: {pids: 256}}", cpu=1))
        assert result(run, *files, NEW) == ({"default/p": "n1"}, [])

    @pytest.mark.parametrize(
        ("invalid", "problem"),
        [
            (pod(limits="pids: 256"), "must be a standard resource for containers"),
            (pod("resources: {limits: {pids: 5}}"), "pids limit must be between 128 and 16384"),
            (pod("resources: {requests: {swap: 1Gi}}"), "swap may only be specified in limits, not requests"),
        ],
    )
    def test_what_1_38_refuses(self, run, invalid, problem):
        assert run(*given(run, small_cluster(), invalid), NEW) == 2
        assert problem in run.err


@pytest.mark.parametrize(("flags", "count"), [((), 0), ((NEW,), 1)])
def test_a_deferred_resize_is_a_finding_from_1_38(run, flags, count, caplog):
    deferred = pod("nodeName: n2", status="conditions: [{type: PodResizePending, status: 'True', reason: Deferred}]")
    findings = result(run, *given(run, small_cluster(), deferred), *flags)[1]
    assert sum("does not preempt for resizes" in message for message in findings) == count
    assert "resize" not in caplog.text


def test_a_configuration_that_names_the_resize_plugin_causes_a_warning(run):
    named = CONFIG.replace("other", "berth, plugins: {multiPoint: {enabled: [{name: DeferredPodScheduling}]}}")
    assert run(*given(run, small_cluster()), "--config", run.write("config.yaml", named)) == 0
    assert run.err.count("DeferredPodScheduling is ignored") == 1


@pytest.mark.parametrize(
    ("spec", "feature"),
    [
        ("podNetwork: Isolated", "NetworkIsolatedPods"),
        ("securityContext: {seccompProfile: {type: OCI}}", "SecurityProfileOCI"),
        ("ephemeralContainers: [{securityContext: {cgroupOptions: {mountMode: ReadWrite}}}]", "CgroupOptions"),
        ("resources: {limits: {pids: 256}}", "PerPodPIDLimit"),
        ("volumes: [{name: v, projected: {sources: [{podCertificate: {keyType: MLDSA44}}]}}]", "PodCertificateMLDSA"),
    ],
)
@pytest.mark.parametrize("declared", [False, True])
def test_an_anonymized_snapshot_keeps_needed_and_declared_features(run, spec, feature, declared):
    nodes = small_cluster(1).replace("status: {", f"status: {{declaredFeatures: [{feature if declared else ''}], ")
    path = str(run.directory / "cluster.tar.gz")
    assert run(*given(run, nodes, pod(spec, cpu=1)), NEW, "--snapshot", path, "--anonymize") == 0
    assert [bool(node) for node in result(run, "-f", path)[0].values()] == [declared]


@pytest.mark.parametrize(
    "held",
    [
        "extraNodeAllocatableResources: [{containerName: '', requests: {cpu: 3}}]",
        "nodeAllocatableResourceClaimStatuses: [{containers: [c], overhead: [{name: cpu, perContainer: 3}]}]",
    ],
)
def test_cpu_held_through_devices_is_not_given_away_also_in_an_anonymized_snapshot(run, held):
    holder = pod("nodeName: n2", cpu=0, status=held).replace("name: p", "name: holder")
    files, path = given(run, small_cluster(2), holder, pod()), str(run.directory / "cluster.tar.gz")
    assert result(run, *files)[0] == {"default/p": None}
    assert run(*files, "--snapshot", path, "--anonymize") == 0
    assert list(result(run, "-f", path)[0].values()) == [None]
