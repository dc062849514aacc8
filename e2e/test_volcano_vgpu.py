"""vGPU on the real API server, under the chart's roles, against a stand-in for the device plugin."""

import itertools
from contextlib import ExitStack

import pytest
import yaml

from e2e import vgpu
from e2e.berth import ROOT, Berth, configuration, pod
from e2e.controlplane import ControlPlane
from e2e.controlplane.api import ApiError
from e2e.volcano import CRDS, Workloads, eventually, grant_roles, install_crds, write_conf
from scheduler.api.volcano import GROUP_NAME

EXAMPLE = ROOT / "docs" / "examples" / "vgpu"
CONF = EXAMPLE / "scheduler.conf"
RBAC, ADMISSION = "rbac.authorization.k8s.io", "admissionregistration.k8s.io/v1"
PLUGIN_ACCOUNT = {"kind": "ServiceAccount", "namespace": "kube-system", "name": "volcano-device-plugin"}
DEVICE_CONFIG = f"""nvidia:
  resourceCountName: {vgpu.NUMBER}
  resourceMemoryName: {vgpu.MEMORY}
  resourceMemoryPercentageName: {vgpu.PERCENT}
  resourceCoreName: {vgpu.CORES}
"""
ELECTION = {
    "leaderElect": True,
    "resourceName": "berth",
    "leaseDuration": "8s",
    "renewDeadline": "6s",
    "retryPeriod": "1s",
}
NUMBERS = itertools.count()


def create(cluster, version, kind, name, namespace=None, **fields):
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return cluster.api.apply({"apiVersion": version, "kind": kind, "metadata": metadata, **fields})


@pytest.fixture(scope="module")
def cluster(helm):
    with ControlPlane() as cluster:
        grant_roles(cluster, helm, f"--set-file=volcano.conf={CONF}")
        install_crds(cluster, CRDS)
        create(cluster, "scheduling.k8s.io/v1", "PriorityClass", "high", value=1000)
        data = {"device-config.yaml": DEVICE_CONFIG}
        create(cluster, "v1", "ConfigMap", "volcano-vgpu-device-config", "kube-system", data=data)
        create(cluster, "v1", "ServiceAccount", PLUGIN_ACCOUNT["name"], "kube-system")
        rule = {"apiGroups": [""], "resources": ["pods", "nodes"], "verbs": ["get", "list", "patch"]}
        create(cluster, f"{RBAC}/v1", "ClusterRole", "plugin", rules=[rule])
        role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "plugin"}
        create(cluster, f"{RBAC}/v1", "ClusterRoleBinding", "plugin", roleRef=role, subjects=[PLUGIN_ACCOUNT])
        yield cluster


class Gpus(Workloads):
    """A namespace, and a node of its name with two cards."""

    def __init__(self, cluster, name, stack):
        super().__init__(cluster, cluster.create_namespace(name))
        self.cluster, self.node, self._stack = cluster, f"/api/v1/nodes/{name}", stack
        self.api.create(vgpu.gpu_node(name, 2))
        account = cluster.client(token=cluster.service_account_token("kube-system", PLUGIN_ACCOUNT["name"]))
        self.plugin = stack.enter_context(vgpu.DevicePlugin(account, self.api))

    def start(self, name="berth", conf=CONF, **config):
        flag = f"--volcano-conf={conf}"
        return self._stack.enter_context(
            Berth(self.cluster, flag, name=f"{self.namespace}-{name}", config=configuration(**config))
        )

    def submit(self, group, *amounts, resource=vgpu.MEMORY, cards=1, init=False, **spec):
        """Create a gang with one member for each amount. With `init`, an init container asks for it."""
        self.group(group, len(amounts), **spec)
        for index, amount in enumerate(amounts):
            manifest = pod(f"{group}-{index}", self.namespace, scheduler="volcano", **spec)
            limits = {resource: amount, **({vgpu.NUMBER: cards} if cards else {})}
            if init:
                manifest["spec"]["initContainers"] = [{"name": "init", "image": "x", "resources": {"limits": limits}}]
            else:
                manifest["spec"]["containers"][0]["resources"]["limits"] = limits
            manifest["metadata"]["annotations"] = {GROUP_NAME: group}
            self.api.create(manifest)

    def notes(self, name):
        return self.api.get(f"{self.pods}/{name}")["metadata"]["annotations"]

    def card_of(self, name):
        """Wait until a pod has started, and return the number and memory of its card."""
        eventually(f"{name} has its card", lambda: self.notes(name).get(vgpu.PHASE) == "success")
        assert self.plugin.given[name] == self.notes(name)[vgpu.SHARES]
        ((card, memory, _),) = vgpu.decode(self.plugin.given[name])
        return int(card.removeprefix(f"{self.namespace}-")), memory

    def is_locked(self):
        return vgpu.LOCK in self.api.get(self.node)["metadata"]["annotations"]

    def apply_policy(self, policy, binding, denied):
        """Enforce an admission policy, wait until it refuses `denied`, and return its binding's path."""
        for item in (policy, binding):
            self.api.apply(item)
        self._stack.callback(self.api.delete, self.api.path(policy))
        eventually("the policy is in effect", lambda: is_refused(denied))
        return self.api.path(binding)


def is_refused(request):
    try:
        request()
    except ApiError as error:
        return "ValidatingAdmissionPolicy" in str(error)
    return False


@pytest.fixture
def work(cluster):
    with ExitStack() as stack:
        work = Gpus(cluster, f"gpus-{next(NUMBERS)}", stack)
        yield work
    for path in (work.pods, work.groups, work.node):
        work.api.delete(path, grace=0)
    assert work.plugin.problems == []
    logs = "".join(path.read_text() for path in cluster.directory.glob(f"{work.namespace}-*.log"))
    assert not [line for line in logs.splitlines() if "cannot watch" in line or "Traceback" in line]


def test_pods_get_their_own_cards_wait_for_room_and_preempt(work):
    berth = work.start()
    work.submit("gang", 600, 500, 300)
    cards = [work.card_of(f"gang-{index}") for index in range(3)]
    assert [memory for _, memory in cards] == [600, 500, 300]
    assert cards[0][0] == cards[2][0] != cards[1][0] or cards[1][0] == cards[2][0] != cards[0][0]
    eventually("the lock is released", lambda: not work.is_locked())

    work.submit("late", 700)
    work.wait_for_condition(f"{work.pods}/late-0", "1 node(s) had no vGPU card with 700 of memory free")
    work.api.delete(f"{work.pods}/late-0")

    work.submit("part", 10, resource=vgpu.PERCENT)
    work.wait_for_condition(f"{work.pods}/part-0", f"does not advertise {vgpu.PERCENT}")
    assert work.api.get(f"{work.pods}/part-0")["status"]["conditions"][0]["reason"] == "UnsupportedField"
    work.api.delete(f"{work.pods}/part-0")

    work.submit("urgent", 1000, priorityClassName="high")
    work.wait_for_condition(f"{work.pods}/urgent-0", "once resource is released")
    assert work.bound("urgent") == 0  # There is no kubelet, so the victims stay.

    def started():
        for victim in work.api.list(work.pods):
            if "deletionTimestamp" in victim["metadata"]:
                work.api.delete(f"{work.pods}/{victim['metadata']['name']}", grace=0)
        return work.bound("urgent")

    eventually("the victims make room", started)
    assert work.card_of("urgent-0")[1] == 1000
    assert berth.stop() == 0
    assert "forbidden" not in berth.log


@pytest.mark.parametrize(
    "version", [*(pytest.param(old, marks=pytest.mark.long) for old in ("v1.10", "v1.12")), "v1.11"]
)
def test_pods_get_their_own_shares_after_those_that_the_plugin_never_serves(work, version):
    work.plugin.version, work.plugin.rejects = version, {"rejected-0"}
    leader = work.start("first")
    work.submit("bare", 100, cards=0)
    work.wait_for_status(f"{work.pods}/bare-0", phase="Running")
    work.submit("rejected", 900)
    work.wait_for_status(f"{work.pods}/rejected-0", phase="Failed")
    assert (leader.stop(), work.is_locked()) == (0, True)
    work.start("second")
    work.submit("next", 200)
    work.submit("warm", 300, init=True)
    assert [work.card_of(name)[1] for name in ("next-0", "warm-0")] == [200, 300]
    assert work.notes("rejected-0")[vgpu.TO_ALLOCATE] == ""


def test_without_the_lock_a_gang_is_bound_at_once(work):
    work.plugin.running = False
    work.start(conf=write_conf(work.cluster, CONF.read_text().replace("NodeLockEnable: true", "NodeLockEnable: false")))
    work.submit("gang", 600, 600)
    eventually("both are bound", lambda: work.bound("gang") == 2)
    notes = [work.notes(f"gang-{index}") for index in range(2)]
    assert {each[vgpu.TO_ALLOCATE] for each in notes} == {f"{work.namespace}-{card},NVIDIA,600,0:" for card in range(2)}
    assert ({each[vgpu.PHASE] for each in notes}, work.is_locked()) == ({"allocating"}, False)


def test_a_failed_bind_leaves_no_annotation_and_no_lock(work):
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods/binding"], "operations": ["CREATE"]}
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "request.name != 'gang-1'"}]}
    header = {"apiVersion": ADMISSION, "kind": "ValidatingAdmissionPolicy", "metadata": {"name": "no-bind"}}
    enforced = {
        "kind": "ValidatingAdmissionPolicyBinding",
        "spec": {"policyName": "no-bind", "validationActions": ["Deny"]},
    }
    probe = {"metadata": {"name": "gang-1"}, "target": {"name": work.namespace}}
    work.submit("gang", 600, 600)
    binding = work.apply_policy(
        header | {"spec": spec},
        header | enforced,
        lambda: work.api.request("POST", f"{work.pods}/gang-1/binding?dryRun=All", probe),
    )
    work.start()
    work.wait_for_event("gang-1", "no-bind")
    first, _ = work.card_of("gang-0")
    work.submit("small", 400)
    work.card_of("small-0")  # It needs the lock, which each failed bind has taken.
    assert vgpu.SHARES not in work.notes("gang-1")
    work.api.delete(binding)
    assert work.card_of("gang-1") == (1 - first, 600)


def test_a_new_leader_counts_the_shares_and_respects_the_lock_of_the_old_one(work):
    leader = work.start("first", leaderElection=ELECTION)
    work.submit("early", 600)
    assert work.card_of("early-0") == (0, 600)
    eventually("the lock is released", lambda: not work.is_locked())
    work.start("second", leaderElection=ELECTION)
    work.plugin.running = False
    work.submit("gang", 400, 400, 400)
    eventually("one member waits for the device plugin", lambda: work.bound("gang") == 1 and work.is_locked())
    leader.kill()
    # An owner's edit does not free the share for the replica that has already seen it.
    work.api.patch(f"{work.pods}/early-0", {"metadata": {"annotations": {vgpu.SHARES: None}}})
    work.submit("late", 300)
    work.wait_for_condition(f"{work.pods}/late-0", "0/1 nodes are unavailable")
    assert work.bound("gang") == 1
    work.plugin.running = True
    assert sorted(work.card_of(f"gang-{index}") for index in range(3)) == [(0, 400), (1, 400), (1, 400)]
    work.wait_for_condition(f"{work.pods}/late-0", "no vGPU card with 300 of memory free")
    assert work.bound("late") == 0


def test_the_example_policy_stops_owners_but_not_the_scheduler_or_the_plugin(work):
    forged = pod("forged", work.namespace)
    forged["metadata"]["annotations"] = {vgpu.TO_ALLOCATE: f"{work.namespace}-0,NVIDIA,1000,100:"}
    policy, binding = yaml.safe_load_all((EXAMPLE / "policy.yaml").read_text())
    work.apply_policy(policy, binding, lambda: work.api.request("POST", f"{work.pods}?dryRun=All", forged))
    work.plugin.rejects = {"dead-0"}
    work.start()
    work.submit("dead", 900)
    work.wait_for_status(f"{work.pods}/dead-0", phase="Failed")
    work.submit("gang", 600)
    assert work.card_of("gang-0") == (0, 600)
    path = f"{work.pods}/gang-0"
    for value in (None, "other"):
        assert is_refused(lambda value=value: work.api.patch(path, {"metadata": {"annotations": {vgpu.SHARES: value}}}))
    work.api.patch(path, {"metadata": {"annotations": {"example.com/note": "allowed"}}})


def test_the_stand_in_reports_a_pod_that_is_bound_outside_the_protocol(work):
    work.submit("gang", 600, 600)
    notes = {vgpu.NODE: work.namespace, vgpu.TIME: "1", vgpu.TO_ALLOCATE: f"{work.namespace}-0,NVIDIA,600,0:"}
    for name in ("gang-0", "gang-1"):
        binding = {"metadata": {"name": name, "annotations": notes}, "target": {"name": work.namespace}}
        work.api.request("POST", f"{work.pods}/{name}/binding", binding)
        work.wait_for_status(f"{work.pods}/{name}", phase="Running")
    unlocked = [f"gang-{index} was bound without the lock" for index in range(2)]
    assert work.plugin.problems == [*unlocked, f"{work.namespace}-0 has 1200 memory in use"]
    work.plugin.problems.clear()
