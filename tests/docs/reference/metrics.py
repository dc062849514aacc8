"""Generates the reference of metrics from the classes that register them."""

from __future__ import annotations

import ast
from types import SimpleNamespace
from typing import TYPE_CHECKING, NamedTuple
from unittest.mock import patch

from prometheus_client import CollectorRegistry
from prometheus_client.parser import text_string_to_metric_families

from scheduler.api.objects import Container, Pod, PodSpec, ResourceRequirements
from scheduler.metrics.component import ComponentMetrics
from scheduler.metrics.healthchecks import HealthcheckMetrics
from scheduler.metrics.instruments import Family
from scheduler.metrics.observing import ObservingMetrics
from scheduler.metrics.pod_groups import GroupMetrics
from scheduler.metrics.resources import pod_resource_metrics
from scheduler.metrics.scheduler_metrics import SchedulerMetrics
from scheduler.volcano.metrics import VolcanoMetrics
from tests.docs.reference import markdown
from tests.docs.reference.markdown import code, codes, link, table, text
from tests.docs.reference.sources import ROOT, called_name, constant, modules

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from pathlib import Path


class Metric(NamedTuple):
    name: str
    kind: str
    labels: tuple[str, ...]
    help: str
    level: str = "ALPHA"
    gate: str = ""


# prometheus_client reads these from /proc, so it cannot list them on other systems. A test compares them on Linux.
PROCESS = (
    Metric("process_cpu_seconds_total", "counter", (), "CPU time used, in user and system mode.", level=""),
    Metric("process_max_fds", "gauge", (), "Limit of open file descriptors.", level=""),
    Metric("process_open_fds", "gauge", (), "Open file descriptors.", level=""),
    Metric("process_resident_memory_bytes", "gauge", (), "Resident memory.", level=""),
    Metric("process_start_time_seconds", "gauge", (), "Unix time at which the process started.", level=""),
    Metric("process_virtual_memory_bytes", "gauge", (), "Virtual memory.", level=""),
)


def render() -> str:
    parts = sections()
    blocks = [
        "Berth serves these at `/metrics`, unless a section names another path. A series with labels appears with its\n"
        "first value. A histogram has the series `_bucket`, `_sum` and `_count`. Stability is Kubernetes' level,\n"
        "which also starts the scraped help text.",
        "\n".join(f"- {link(title)}" for title, _, _ in parts),
    ]
    for title, introduction, metrics in parts:
        rows = map(_row, sorted(metrics))
        blocks += [f"## {title}", introduction, table(("Metric", "Type", "Labels", "Stability", "Help"), rows)]
    return markdown.page("Metrics", "the metric's definition in scheduler/", blocks)


def sections() -> list[tuple[str, str, list[Metric]]]:
    """Return the title, the introduction and the metrics of each section."""
    host = SchedulerMetrics()
    always = _registered(SchedulerMetrics) + _registered(lambda: ComponentMetrics(CollectorRegistry()))
    own = [metric for metric in always if metric.name.startswith("berth_")]
    upstream = [metric for metric in always if metric.name.startswith(("scheduler_", "dynamic_resource_"))]
    return [
        ("Berth's own metrics", "kube-scheduler has no equivalent of these.", own),
        (
            "kube-scheduler's metrics",
            "Names, labels, buckets and help texts are kube-scheduler's. [Some values differ](differences.md#metrics).",
            upstream,
        ),
        (
            "Client and process",
            "The `process_` metrics exist only on Linux.",
            [*(metric for metric in always if metric not in own + upstream), *PROCESS],
        ),
        (
            "Plugins",
            "These appear when a plugin first uses them: the feed metrics with any\n"
            "[feed](plugins.md#background-data), and the load metric with [load-aware scoring](load-aware.md).\n"
            "Out-of-tree plugins can add their own.",
            list(on_demand(ROOT)),
        ),
        (
            "Kubernetes pod groups",
            "These need the [feature gate](reference-gates.md) `GenericWorkload`.",
            _registered(lambda: GroupMetrics(host)),
        ),
        (
            "Volcano",
            "These need a [Volcano profile](volcano.md), and have Volcano's names, labels and units.",
            _registered(lambda: VolcanoMetrics(SimpleNamespace(metrics=host))),
        ),
        (
            "Shadow mode",
            "[`berth shadow`](shadow.md) serves these when it has a `--secure-port`.",
            _registered(lambda: ObservingMetrics(CollectorRegistry())),
        ),
        ("Pod resources", "Served at `/metrics/resources`.", list(_pod_resources())),
        ("Health checks", "Served at `/metrics/slis`.", _registered(HealthcheckMetrics)),
    ]


def on_demand(root: Path) -> Iterator[Metric]:
    """Yield the metrics that the source registers on first use. Raises ValueError if one is not written literally."""
    for path, tree in modules(root, "counter(", "gauge("):
        imported = {one.name for node in ast.walk(tree) if isinstance(node, ast.ImportFrom) for one in node.names}
        for node in ast.walk(tree):
            kind = called_name(node)
            if kind in {"counter", "gauge"} and imported & {kind, "on_demand"}:
                arguments = [constant(argument, tree) for argument in node.args[1:]]
                if None in arguments or node.keywords:
                    raise ValueError(f"{path}:{node.lineno}: pass the metric's name, help and labels as constants")
                name, description, *labels = arguments
                yield Metric(name, kind, tuple(labels), description)


def _registered(create: Callable[[], object]) -> list[Metric]:
    """Return the metrics that `create` registers."""
    with (
        patch.object(CollectorRegistry, "register", autospec=True) as register,
        patch.object(SchedulerMetrics, "registry_of", autospec=True, return_value=CollectorRegistry()) as registry_of,
    ):
        create()
    gates = {call.args[1].name: "".join(call.args[2:]) for call in registry_of.call_args_list}
    families = [call.args[1] for call in register.call_args_list if isinstance(call.args[1], Family)]
    return [
        Metric(spec.name, family.kind, spec.labels, spec.help, spec.level, gates.get(spec.name, ""))
        for family in families
        for spec in [family.spec]
    ]


def _pod_resources() -> Iterator[Metric]:
    resources = ResourceRequirements(requests={"cpu": "1"}, limits={"cpu": "1"})
    pod = Pod(spec=PodSpec(containers=(Container(resources=resources),)))
    for family in text_string_to_metric_families(b"".join(pod_resource_metrics([pod])).decode()):
        level, _, description = family.documentation.partition(" ")
        yield Metric(family.name, family.type, tuple(family.samples[0].labels), description, level.strip("[]"))


def _row(metric: Metric) -> tuple[str, ...]:
    gate = f" Needs the gate {code(metric.gate)}." if metric.gate else ""
    description = text(metric.help.removesuffix(".") + ".") + gate
    return code(metric.name), metric.kind, codes(metric.labels), metric.level.lower(), description
