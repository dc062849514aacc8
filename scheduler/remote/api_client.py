"""A client for the decisions API, with typed responses and error messages that suggest a fix."""

from __future__ import annotations

from typing import TYPE_CHECKING, TypeVar
from urllib.parse import quote, urlencode

import msgspec

from scheduler.client.transport.http1 import MalformedResponseError, unpacked
from scheduler.explain.views import (
    Decision,
    Evaluation,
    GroupExplanation,
    NodeComparison,
    NodePods,
    NodesView,
    Overview,
    Pending,
    PodView,
    QueueList,
    SummaryPage,
)
from scheduler.remote.leader import ReachError

if TYPE_CHECKING:
    from scheduler.remote.leader import Requests

V = TypeVar("V", bound=msgspec.Struct)

_OK, _UNAUTHORIZED, _FORBIDDEN, _NOT_FOUND = 200, 401, 403, 404


class RefusedError(ReachError):
    """The scheduler rejected the request. `code` is the API's error code."""

    def __init__(self, status: int, code: str, message: str) -> None:
        super().__init__(message)
        self.status = status
        self.code = code


class ForbiddenError(RefusedError):
    """The caller's role does not cover the path."""


class _Refusal(msgspec.Struct):
    """An error body, in either the decisions API's format or that of metav1.Status."""

    error: str = ""
    code: str | int = ""
    message: str = ""


class DecisionsClient:
    """A decisions API client. Methods raise ReachError, or RefusedError if the scheduler rejects the request."""

    def __init__(self, requests: Requests) -> None:
        self._requests = requests

    async def overview(self) -> Overview:
        """Return an overview of the scheduler."""
        return await self._view("/overview", Overview)

    async def decisions(self, *, limit: int = 100, before: int | None = None, **choice: str) -> SummaryPage:
        """List attempts, newest first. `choice` filters by pod, node, namespace or result."""
        query = {"limit": str(limit), **choice} | ({} if before is None else {"before": str(before)})
        return await self._view(f"/decisions?{urlencode(query)}", SummaryPage)

    async def decision(self, number: int) -> Decision:
        """Return the full record of one attempt."""
        return await self._view(f"/decisions/{number}", Decision)

    async def comparison(self, number: int, other: str = "") -> NodeComparison | None:
        """Compare an attempt's chosen node with another. Return None if there is nothing to compare."""
        query = f"?{urlencode({'other': other})}" if other else ""
        try:
            return await self._view(f"/decisions/{number}/comparison{query}", NodeComparison)
        except RefusedError as exc:
            if exc.code != "nothingToCompare":
                raise
            return None

    async def pod(self, namespace: str, name: str) -> PodView | None:
        """Return a pod's state and history, or None if the pod is unknown."""
        try:
            return await self._view(_pod(namespace, name), PodView)
        except RefusedError as exc:
            if exc.code != "unknownPod":
                raise
            return None

    async def evaluation(self, namespace: str, name: str) -> Evaluation:
        """Evaluate a pod against the current cluster state."""
        return await self._view(f"{_pod(namespace, name)}/evaluation", Evaluation)

    async def pending(self, selector: str = "") -> Pending:
        """Return the waiting pods that match a label selector."""
        query = f"?{urlencode({'labelSelector': selector})}" if selector else ""
        return await self._view(f"/pending{query}", Pending)

    async def pod_group(self, namespace: str, name: str, api_group: str = "") -> GroupExplanation:
        """Evaluate a PodGroup of any kind, or of `api_group`, against the current cluster state."""
        path = f"/podgroups/{quote(namespace, safe='')}/{quote(name, safe='')}"
        return await self._view(f"{path}?{urlencode({'apiGroup': api_group})}" if api_group else path, GroupExplanation)

    async def queues(self) -> QueueList:
        """Return all Volcano queues."""
        return await self._view("/queues", QueueList)

    async def nodes(self) -> NodesView:
        """Return all nodes."""
        return await self._view("/nodes", NodesView)

    async def node(self, name: str) -> NodePods:
        """Return a node and its pods."""
        return await self._view(f"/nodes/{quote(name, safe='')}", NodePods)

    async def _view(self, path: str, view: type[V]) -> V:
        path = f"/explain/v1{path}"
        response = await self._requests.get(path)
        try:
            body = unpacked(response)
            if response.status != _OK:
                raise _refusal(response.status, body, path.partition("?")[0])
            return msgspec.json.decode(body, type=view)
        except (msgspec.MsgspecError, MalformedResponseError) as exc:
            raise ReachError(f"{path}: the response cannot be decoded: {exc}") from exc


def _pod(namespace: str, name: str) -> str:
    return f"/pods/{quote(namespace, safe='')}/{quote(name, safe='')}"


def _refusal(status: int, body: bytes, path: str) -> ReachError:
    try:
        details = msgspec.json.decode(body, type=_Refusal)
    except msgspec.MsgspecError:
        details = _Refusal()
    if status == _UNAUTHORIZED:
        what = (
            "the scheduler rejected the credentials of your kubeconfig: it verifies tokens with the API server "
            "(TokenReview), and accepts client certificates signed by the cluster's CA"
        )
    elif status == _FORBIDDEN:
        kind = "podgroups" if path.startswith("/explain/v1/podgroups/") else "pods"
        what = (
            f"the scheduler denied access: {details.message}\n"
            "you need a ClusterRole (bound by a ClusterRoleBinding) with the rule\n"
            '  {nonResourceURLs: ["/explain/v1/*"], verbs: [get]}\n'
            f"or, for the {kind} of one namespace only, /explain/v1/{kind}/NAMESPACE/*; the chart creates it for "
            "rbac.explain.subjects"
        )
    elif status == _NOT_FOUND and not details.error:
        what = "this scheduler has no decisions API: it is older than this command, or recording is off"
    else:
        what = details.error or f"the scheduler responded to {path} with status {status}"
    return (ForbiddenError if status == _FORBIDDEN else RefusedError)(status, str(details.code), what)
