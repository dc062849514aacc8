"""One control plane that runs scenarios in several lanes at a time, each with its own scheduler process."""

from __future__ import annotations

import itertools
import queue
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING, TypeVar

from e2e import berth, chart, tools
from e2e.controlplane import ControlPlane, Options, Process, components
from e2e.gangs import manifests
from e2e.gangs.lane import Lane
from e2e.gangs.observer import Observer
from e2e.gangs.proxy import LaneProxy
from e2e.gangs.scenarios import GATES

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping, Sequence
    from pathlib import Path

T = TypeVar("T")
BERTH, KUBE_SCHEDULER = "berth", "kube-scheduler"
_VERBOSITY = ("-v=3", "--vmodule=resource_allocation=10")  # The latter logs the scores of placements.
_CONFIGURATION = {"profiles": [manifests.profile()], "podInitialBackoffSeconds": 1, "podMaxBackoffSeconds": 1}


class Cluster:
    """A control plane that serves PodGroups. Use it from the main thread, with which the schedulers end."""

    def __init__(self, control_plane: ControlPlane) -> None:
        self._plane = control_plane
        self._observer = Observer(control_plane.api)
        self._numbers = itertools.count(1)

    def run(
        self, scheduler: str, work: Callable[[Lane, int], T], gates: Mapping[int, Sequence[str]], *, lanes: int
    ) -> dict[int, T]:
        """Call `work` for each seed in a reset lane whose scheduler has the seed's `gates`. Use about `lanes` lanes."""
        shares: dict[Sequence[str], list[int]] = {}
        for seed, names in gates.items():
            shares.setdefault(names, []).append(seed)
        with ExitStack() as stack:
            futures = {}
            for names, seeds in shares.items():
                count = max(1, min(len(seeds), round(lanes * len(seeds) / len(gates))))
                idle: queue.SimpleQueue[Lane] = queue.SimpleQueue()
                for _ in range(count):
                    idle.put(self._lane(stack, scheduler, names))
                pool = ThreadPoolExecutor(count)
                stack.callback(pool.shutdown, cancel_futures=True)
                futures.update({seed: pool.submit(_in_lane, idle, work, seed) for seed in seeds})
            return {seed: futures[seed].result() for seed in gates}

    def _lane(self, stack: ExitStack, scheduler: str, gates: Sequence[str]) -> Lane:
        plane, name = self._plane, f"lane{next(self._numbers)}"
        if scheduler == BERTH:
            shared = plane.kubeconfig_for_service_account(berth.NAMESPACE, berth.ACCOUNT)
        else:
            shared = plane.kubeconfig("system:kube-scheduler")
        credentials = shared.with_name(f"{name}.kubeconfig")
        credentials.touch(mode=0o600)
        credentials.write_text(shared.read_text())
        files = (plane.directory / "server.crt", plane.directory / "server.key")
        proxy = stack.enter_context(LaneProxy(name, credentials, *files))
        if scheduler == BERTH:
            flag = "--feature-gates=" + ",".join(f"{gate}=true" for gate in gates)
            config = berth.configuration(**_CONFIGURATION)
            stack.enter_context(berth.Berth(plane, flag, name=name, config=config, kubeconfig=proxy.kubeconfig))
        else:
            stack.callback(self._kube_scheduler(name, proxy.kubeconfig, gates).kill)
        return Lane(name, plane, self._observer, proxy)

    def _kube_scheduler(self, name: str, kubeconfig: Path, gates: Sequence[str]) -> Process:
        file = self._plane.directory / f"{name}.config"
        file.write_text(components.scheduler_configuration(kubeconfig, _CONFIGURATION))
        options = Options(feature_gates=dict.fromkeys(gates, True))
        arguments = components.kube_scheduler(options, file, kubeconfig, port=0)
        return Process(name, [tools.binary(KUBE_SCHEDULER), *arguments, *_VERBOSITY], file.with_suffix(".log"))


@contextmanager
def started(directory: Path | None = None) -> Iterator[Cluster]:
    """Start the control plane. With `directory`, it and the schedulers leave their logs there."""
    options = Options(
        feature_gates=dict.fromkeys(GATES, True),
        runtime_config={manifests.GROUPS: "true"},
        # No controller would remove the taint or the finalizer that these add.
        disable_admission=("TaintNodesByCondition", "PodGroupProtection"),
        directory=directory,
        start_timeout=180.0,
    )
    with ControlPlane(options) as plane:
        berth.grant(plane)
        helm = chart.Helm(str(tools.binary("helm")), plane.directory)
        for body in helm.render("--set=featureGates.GenericWorkload=true"):
            if body["kind"] == "ClusterRole":
                plane.api.apply(body)
        for body in manifests.priority_classes():
            plane.api.create(body)
        yield Cluster(plane)


def _in_lane(idle: queue.SimpleQueue[Lane], work: Callable[[Lane, int], T], seed: int) -> T:
    lane = idle.get()
    try:
        lane.reset()
        return work(lane, seed)
    finally:
        idle.put(lane)
