"""Suggests dropping a host port."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.cache.ports import ANY_ADDRESS, HostPort
from scheduler.framework.explain.suggestion import Option, Suggestion
from scheduler.framework.names import NODE_PORTS
from scheduler.plugins.node_ports.analysis import port_text

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.objects import Container, Pod
    from scheduler.framework.explain.survey import Survey

_COST: Final = 40


def options(survey: Survey) -> Iterator[Option]:
    """Suggest dropping each host port, unless the pod uses the host network."""
    if NODE_PORTS not in survey.codes or survey.pod.shape.pod.spec.host_network:
        return
    for port in survey.pod.usage.ports:
        yield (_change(port),)


def _change(port: HostPort) -> Suggestion:
    name = port_text(port)
    return Suggestion(
        kind="dropHostPort",
        details={"hostPort": name},
        cost=_COST,
        what=lambda _: f"dropping host port {name} (for example, use a Service instead)",
        solves=frozenset((NODE_PORTS,)),
        pod=partial(_without, port),
    )


def _without(given_up: HostPort, pod: Pod) -> Pod:
    def closed(container: Container) -> Container:
        ports = tuple(
            replace(port, host_port=0)
            if HostPort(port.protocol or "TCP", port.host_port, port.host_ip or ANY_ADDRESS) == given_up
            else port
            for port in container.ports
        )
        return replace(container, ports=ports)

    spec = pod.spec
    containers = tuple(map(closed, spec.containers))
    started = tuple(map(closed, spec.init_containers))
    return replace(pod, spec=replace(spec, containers=containers, init_containers=started))
