"""The HTTP implementation of `Extender` (HTTPExtender in pkg/scheduler/extender.go)."""

from __future__ import annotations

import asyncio
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, TypeVar

import msgspec

from scheduler.client.extender import wire
from scheduler.client.extender.caller import Caller
from scheduler.client.extender.interface import Extender, ExtenderError
from scheduler.client.extender.tls import tls_context
from scheduler.client.kinds import NODES, PODS
from scheduler.concurrency.suspension import wait_for

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence

    from scheduler.api.objects import Node, Pod
    from scheduler.client.extender.caller import ExtenderResponse
    from scheduler.client.extender.interface import (
        CandidateVictims,
        FilterResponse,
        HostScore,
        PodIdentity,
        VictimUIDs,
    )
    from scheduler.client.informer import Informer
    from scheduler.client.interface import Source
    from scheduler.config.types import Extender as ExtenderConfig

__all__ = ["HttpExtender"]

T = TypeVar("T")

_OK = 200


class _Resources(msgspec.Struct):
    requests: dict[str, msgspec.Raw] | None = None
    limits: dict[str, msgspec.Raw] | None = None


class _Container(msgspec.Struct):
    resources: _Resources | None = None


class _Spec(msgspec.Struct, rename="camel"):
    containers: list[_Container] | None = None
    init_containers: list[_Container] | None = None


class _Pod(msgspec.Struct):
    spec: _Spec = msgspec.field(default_factory=_Spec)


class HttpExtender(Extender):
    """The client for one configured extender.

    Pods are sent as full API objects, and so are nodes unless the extender is `nodeCacheCapable`. Call `read_from`
    before the first request. Raises ExtenderTLSError for unusable certificates.
    """

    def __init__(self, config: ExtenderConfig) -> None:
        self._config = config
        self.name = config.url_prefix
        self.weight = config.weight
        self.ignorable = config.ignorable
        self.filters = bool(config.filter_verb)
        self.prioritizes = bool(config.prioritize_verb)
        self.binds = bool(config.bind_verb)
        self.preempts = bool(config.preempt_verb)
        self._by_name = config.node_cache_capable
        self._managed = frozenset(resource.name for resource in config.managed_resources)
        server_name = config.tls_config.server_name if config.tls_config is not None else ""
        self._caller = Caller(timeout=config.http_timeout.seconds, tls=tls_context(config), server_name=server_name)
        self._pods: Informer[Pod] | None = None
        self._nodes: Informer[Node] | None = None

    def read_from(self, source: Source) -> None:
        """Make the informers store the full pods and nodes that this extender needs. Call it before they sync."""
        victims = self.preempts and not self._by_name
        self._pods = source.informer(PODS)
        self._pods.keep_whole(lambda pod: victims or not pod.spec.node_name, leave_out=("managedFields",))
        if (self.filters or self.prioritizes) and not self._by_name:
            self._nodes = source.informer(NODES)
            self._nodes.keep_whole(lambda _: True)

    def fence(self, leads: Callable[[], bool]) -> None:
        """Send requests only while `leads` returns True; see `Extender`."""
        self._caller.leads = leads

    def interested(self, pod: PodIdentity) -> bool:
        """Return whether a container requests or limits a managed resource; True if the extender manages none."""
        if not self._managed:
            return True
        spec = msgspec.json.decode(self._pod_json(pod), type=_Pod).spec
        for container in (*(spec.containers or ()), *(spec.init_containers or ())):
            resources = container.resources or _Resources()
            if self._managed & {*(resources.requests or ()), *(resources.limits or ())}:
                return True
        return False

    def filter(self, pod: PodIdentity, nodes: Sequence[str]) -> FilterResponse:
        """Return the feasible and the rejected nodes; see `Extender`.

        The call fails if the response accepts a node that was not in the request. When full nodes are sent,
        kube-scheduler uses such a node instead, although it may not exist.
        """
        body = wait_for(self._send(self._config.filter_verb, self._encode_args(pod, nodes), lambda body: body))
        response = wire.parse_filter_response(body, names=self._by_name)
        known = frozenset(nodes)
        for name in response.kept:
            if name not in known:
                raise ExtenderError(
                    f'extender "{self.name}" claims a filtered node "{name}" which is not found in the input node list'
                )
        return response

    def prioritize(self, pod: PodIdentity, nodes: Sequence[str]) -> Future[Sequence[HostScore]]:
        """Request node scores; see `Extender`."""
        try:
            body = self._encode_args(pod, nodes)
        except ExtenderError as exc:
            failed: Future[Sequence[HostScore]] = Future()
            failed.set_exception(exc)
            return failed
        return self._send(self._config.prioritize_verb, body, wire.parse_priority_response)

    async def bind(self, pod: PodIdentity, node: str) -> None:
        """Bind the pod through the extender; see `Extender`."""
        await asyncio.wrap_future(self._send(self._config.bind_verb, wire.binding(pod, node), wire.parse_bind_response))

    def preempt(self, pod: PodIdentity, candidates: Mapping[str, CandidateVictims]) -> Mapping[str, VictimUIDs]:
        """Return the victims that the extender accepts; see `Extender`."""
        whole = None
        if not self._by_name:
            whole = {
                node: _existing(self._pods, ((one.namespace, one.name) for one in victims.pods))
                for node, victims in candidates.items()
            }
        body = wire.about_victims(self._pod_json(pod), candidates, whole)
        return wait_for(self._send(self._config.preempt_verb, body, wire.parse_preemption_response))

    def close(self) -> None:
        """Close the connections."""
        self._caller.close()

    def _encode_args(self, pod: PodIdentity, names: Sequence[str]) -> bytes:
        whole = self._pod_json(pod)
        if self._by_name:
            return wire.about_nodes(whole, names=names, nodes=None)
        return wire.about_nodes(whole, names=None, nodes=_existing(self._nodes, (("", name) for name in names)))

    def _pod_json(self, pod: PodIdentity) -> bytes:
        found = self._pods.whole(pod.namespace, pod.name) if self._pods is not None else None
        if found is None:
            raise ExtenderError(
                f'pod "{pod.namespace}/{pod.name}" is gone: it can\'t be sent to extender "{self.name}"'
            )
        return found

    def _send(self, verb: str, body: bytes, read: Callable[[bytes], T]) -> Future[T]:
        url = f"{self.name.rstrip('/')}/{verb}"
        result: Future[T] = Future()
        result.set_running_or_notify_cancel()  # The request cannot be recalled, so the future must not be cancelled.

        def on_response(call: Future[ExtenderResponse]) -> None:
            try:
                response = call.result()
                if response.status != _OK:
                    raise ExtenderError(f"failed {verb} with extender at URL {url}, code {response.status}")
                result.set_result(read(response.body))
            except BaseException as exc:
                result.set_exception(exc)

        self._caller.post(url, body).add_done_callback(on_response)
        return result


def _existing(informer: Informer[Any] | None, keys: Iterable[tuple[str, str]]) -> list[bytes]:
    """Return the JSON of these objects, leaving out those that were deleted while the attempt was suspended."""
    if informer is None:
        return []
    return [found for key in keys if (found := informer.whole(*key)) is not None]
