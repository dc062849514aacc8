"""What the end-to-end tests share. A program that can't be had fails the run; nothing is skipped."""

from __future__ import annotations

import asyncio
import itertools
from typing import TYPE_CHECKING, Any

import pytest
import pytest_asyncio

from e2e import berth, device_lab, rivals, tools
from e2e.chart import Helm
from e2e.controlplane import ControlPlane, HollowKubelet, Options
from e2e.page.browser import BrowserError, find_browser, running_browser

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Callable, Iterator

    from playwright.async_api import Browser

collect_ignore_glob = ["test_next*.py"]  # They need programs of their own, and run only when named: `make test-next`.

_NEEDS = {
    "control_plane": ("etcd", "kube-apiserver", "kube-scheduler", "kubectl"),
    "controlled": ("etcd", "kube-apiserver", "kube-controller-manager"),
    "contested": ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"),
    "kubelet_stand_in": ("kubelet",),
    "oracle": ("oracle",),
    "with_help": ("kube-scheduler",),
    "spare": ("etcd", "kube-apiserver", "kube-scheduler"),
    "with_kube_scheduler": ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"),
    "real_outcomes": ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"),
    "session_programs": ("sessions", "etcd", "kube-apiserver"),
    "helm": ("helm",),
    "kubectl": ("kubectl",),
    "complete_cluster": (*tools.CONTROL_PLANE, "kubectl"),
    "gang_cluster": ("etcd", "kube-apiserver"),
    "operator_cluster": ("etcd", "kube-apiserver"),
    "chaos_programs": ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"),
    "device_cluster": ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"),
    "volcano_cluster": ("etcd", "kube-apiserver"),
    "all_versions": ("etcd", "kube-apiserver"),
    "next_programs": ("etcd", f"kube-apiserver-{tools.NEXT_KUBERNETES}", f"kube-scheduler-{tools.NEXT_KUBERNETES}"),
}
# Parallel runs give all tests of one of these session fixtures to one worker. Its control plane then starts once, and
# sees the tests in the same order in every run.
_SHARED = ("contested", "device_cluster", "spare", "control_plane")
_names = itertools.count(1)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "long: repeats a kind of scenario that CI already covers; see `make e2e-long`")
    config.addinivalue_line("markers", "alone: needs all cores, so `make e2e` runs no other test beside it")


def pytest_itemcollected(item: pytest.Item) -> None:
    """Group the tests for `--dist loadgroup`: by their shared control plane, or else by file."""
    shared = (name for name in _SHARED if name in getattr(item, "fixturenames", ()))
    item.add_marker(pytest.mark.xdist_group(next(shared, item.path.stem)))


def pytest_collection_finish(session: pytest.Session) -> None:
    """Build what the chosen tests need before the first of them starts: no test's time limit covers a build."""
    if session.config.option.collectonly:
        return
    fixtures = {name for item in session.items for name in getattr(item, "fixturenames", ())}
    needed = [program for fixture, programs in _NEEDS.items() if fixture in fixtures for program in programs]
    try:
        if "browser" in fixtures:
            find_browser()
        tools.ensure(map(Options().program, needed))
    except (tools.ToolError, BrowserError) as error:
        pytest.exit(f"the end-to-end tests can't run: {error}", returncode=1)


@pytest.fixture(scope="session", autouse=True)
def _no_loop_of_the_main_thread() -> None:
    """Python 3.11 makes a loop when first asked for the current one, and nobody closes that."""
    asyncio.set_event_loop(None)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def browser() -> AsyncIterator[Browser]:
    """A headless Chromium for one module, whose tests need `pytest.mark.asyncio(loop_scope="module")`."""
    async with running_browser() as chromium:
        yield chromium


@pytest.fixture(scope="session")
def control_plane() -> Iterator[ControlPlane]:
    """A running etcd and kube-apiserver, the same for all tests."""
    with ControlPlane() as cluster:
        yield cluster


@pytest.fixture(scope="session")
def spare() -> Iterator[ControlPlane]:
    """A control plane for tests that must see no other test's nodes and pods. They delete their own."""
    with ControlPlane() as cluster:
        yield cluster


@pytest.fixture
def vacant(spare: ControlPlane) -> Iterator[ControlPlane]:
    """A control plane without nodes or pods."""
    yield spare
    spare.clear()


@pytest.fixture
def hollow_kubelet(control_plane: ControlPlane) -> Iterator[HollowKubelet]:
    """Bound pods become Running, deleted ones go."""
    with HollowKubelet(control_plane.api) as kubelet:
        yield kubelet


@pytest.fixture
def namespace(control_plane: ControlPlane) -> str:
    """A namespace of the test's own."""
    return control_plane.create_namespace(f"test-{next(_names)}")


@pytest.fixture
def nodes(control_plane: ControlPlane) -> Iterator[list[str]]:
    """The names of three nodes of the test's own, which are gone after it."""
    names = control_plane.add_nodes(3, prefix=f"node-{next(_names)}")
    yield names
    for name in names:
        control_plane.api.delete(f"/api/v1/nodes/{name}")


@pytest.fixture(scope="session")
def contested() -> Iterator[ControlPlane]:
    """A control plane with the volume controller, for tests that run Berth and kube-scheduler beside each other."""
    with rivals.control_plane() as cluster:
        yield cluster


@pytest.fixture(scope="session")
def device_cluster(helm: Helm) -> Iterator[ControlPlane]:
    """A control plane with the resource claim controller, two nodes, and the chart's roles for Berth and Volcano."""
    with device_lab.control_plane(helm) as cluster:
        yield cluster


@pytest.fixture
def lab(device_cluster: ControlPlane) -> Iterator[device_lab.Lab]:
    """A namespace and a device driver of the test's own. The pods are gone after it."""
    made = device_lab.Lab(device_cluster, f"lab-{next(_names)}")
    yield made
    made.clear()


@pytest.fixture(scope="module")
def complete_cluster() -> Iterator[ControlPlane]:
    """A cluster to install Berth in: controllers, kube-scheduler and three hollow nodes."""
    with ControlPlane(Options(kube_controller_manager=True, kube_scheduler=True)) as cluster:
        cluster.add_nodes(3)
        with HollowKubelet(cluster.api):
            yield cluster


@pytest.fixture(scope="session")
def oracle() -> None:
    """Asked for by tests that run kube-scheduler's code on single decisions, so that it is built in time."""


@pytest.fixture(scope="session")
def with_help() -> None:
    """Asked for by tests that read kube-scheduler's help, for the same reason."""


@pytest.fixture(scope="session")
def kubelet_stand_in() -> None:
    """Asked for by tests that forward ports, so that what serves them is built in time."""


@pytest.fixture(scope="session")
def session_programs() -> None:
    """Asked for by tests that go through recorded sessions, for the same reason."""


@pytest.fixture(scope="session")
def next_programs() -> None:
    """Asked for by tests of the next Kubernetes release, for the same reason."""


@pytest.fixture(scope="session")
def helm(tmp_path_factory: pytest.TempPathFactory) -> Helm:
    """Real helm with a home directory of its own."""
    return Helm(str(tools.binary("helm")), tmp_path_factory.mktemp("helm"))


@pytest.fixture(scope="session")
def rights(control_plane: ControlPlane) -> None:
    """The ServiceAccount that Berth runs as, with the chart's roles."""
    berth.grant(control_plane)


@pytest.fixture
def add_nodes(control_plane: ControlPlane) -> Iterator[Callable[..., list[str]]]:
    """``add_nodes(3, cpu="4")`` creates nodes of the test's own; they and the pods on them are gone after it."""
    made: list[str] = []

    def add(count: int, **like: Any) -> list[str]:
        names = control_plane.add_nodes(count, prefix=f"node-{next(_names)}", **like)
        made.extend(names)
        return names

    yield add
    for name in made:
        control_plane.api.delete(f"/api/v1/nodes/{name}")


@pytest.fixture
def emptied(control_plane: ControlPlane, namespace: str) -> Iterator[str]:
    """A namespace of the test's own whose pods are removed after it, so that no later test's scheduler sees them."""
    yield namespace
    control_plane.api.delete(f"/api/v1/namespaces/{namespace}/pods", grace=0)
