"""What the race benchmarks share: Berth as the chart starts it, the real kube-scheduler, and the runs."""

from __future__ import annotations

import argparse
import statistics
import time
from contextlib import contextmanager
from typing import TYPE_CHECKING

import yaml

from e2e import berth, chart
from e2e.barriers import wait_for_nodes
from e2e.rivals import SCHEDULERS
from e2e.volcano import eventually, install_crds

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from e2e.controlplane import ControlPlane

_OWN_FLAGS = ("--config", "--secure-port")


def parse_options(module: str, description: str | None) -> argparse.Namespace:
    """Read the command line of a race benchmark."""
    parser = argparse.ArgumentParser(prog=f"python -m {module}", description=description)
    parser.add_argument("--rates", type=float, nargs="+", default=[0, 20], help="pods a second; 0 is a burst")
    parser.add_argument("--runs", type=int, default=5, help="runs at each rate")
    parser.add_argument("--kube-qps", type=int, default=5000, help="kube-scheduler's request rate; its default is 50")
    parser.add_argument("--yield-timeout", default="", help="Berth's flag; 0 is the negative control")
    return parser.parse_args()


def as_the_chart_starts_it(cluster: ControlPlane, *flags: str) -> berth.Berth:
    """Start Berth with the roles, configuration and arguments of deploy/berth.yaml, and further flags."""
    objects = list(filter(None, yaml.safe_load_all((berth.ROOT / "deploy" / "berth.yaml").read_text())))
    berth.grant(cluster)
    install_crds(cluster, chart.CHART / "crds" / "schedulerprofiles.yaml")
    _, *arguments = (each for each in chart.container(objects)["args"] if not each.startswith(_OWN_FLAGS))
    return berth.Berth(cluster, *arguments, "--self-check=false", *flags, config=chart.configuration(objects))


@contextmanager
def both_schedulers(
    cluster: ControlPlane, node: str, *, kube_qps: int = 5000, yield_timeout: str = "", flags: Sequence[str] = ()
) -> Iterator[berth.Berth]:
    """Run kube-scheduler and Berth, once both have seen the nodes. `node` is any of them."""
    connection = {"kubeconfig": str(cluster.kubeconfig("system:kube-scheduler")), "qps": kube_qps}
    cluster.start_kube_scheduler({"clientConnection": {**connection, "burst": 2 * kube_qps}})
    try:
        timeout = [f"--yield-timeout={yield_timeout}"] if yield_timeout else []
        with as_the_chart_starts_it(cluster, *timeout, *flags) as ours:
            eventually("Berth leads", lambda: "Scheduling pods of" in ours.log)
            wait_for_nodes(cluster, node, *SCHEDULERS.values())
            yield ours
    finally:
        cluster.stop_component("kube-scheduler")


def create(cluster: ControlPlane, manifests: Sequence[chart.Object], rate: float) -> None:
    """Create objects all at once if `rate` is 0, and otherwise `rate` a second.

    They then come in pairs without a pause, so that the two schedulers decide at the same time.
    """
    if not rate:
        cluster.api.create_all(manifests)
        return
    start = time.monotonic()
    for number, manifest in enumerate(manifests):
        time.sleep(max(0.0, start + (number - number % 2) / rate - time.monotonic()))
        cluster.api.create(manifest)


def report(options: argparse.Namespace, what: str, run: Callable[[str, float], tuple[int, str]]) -> None:
    """Call `run(name, rate)` for each run, and print its count and remark, and the median of each rate."""
    for index, rate in enumerate(options.rates):
        counts, label = [], f"{rate:g} a second" if rate else "burst"
        for number in range(options.runs):
            count, remark = run(f"race-{index}-{number}", rate)
            counts.append(count)
            print(f"{label}: {count} {what}; {remark}", flush=True)
        print(f"{label}: median {statistics.median(counts):g} of {counts}", flush=True)
