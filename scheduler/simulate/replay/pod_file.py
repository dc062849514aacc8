"""Reads arrivals from pod manifests: those that kubectl exports, and hand-written ones with annotations."""

from __future__ import annotations

import difflib
import math
from collections import Counter
from typing import TYPE_CHECKING, Any, Final, TypeVar, cast

import msgspec
from msgspec.structs import replace

from scheduler.api.conditions import is_terminal
from scheduler.api.meta import ObjectMeta
from scheduler.api.objects import Pod
from scheduler.api.times import parse_time
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.simulate.inputs.decoding import decode_document
from scheduler.simulate.inputs.field_checks import field_problems
from scheduler.simulate.inputs.history import mapping_at
from scheduler.simulate.inputs.manifests import add_document
from scheduler.simulate.replay.trace import Arrival
from scheduler.simulate.replay.values import OFFSET, Moment, Notation
from scheduler.simulate.whatif.pods import belongs_to_node
from scheduler.simulate.workloads import is_workload
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.simulate.inputs.collection import Manifests
    from scheduler.simulate.world import Key

T = TypeVar("T")

ARRIVAL: Final = "berth.dev/arrival"
DURATION: Final = "berth.dev/duration"
_NOTATION: Final = Notation()


class PodFile:
    """Collects the pods of one input. Its other objects are added to `manifests`. Raises ManifestError.

    `exported` has the names of the pods that come from a cluster.
    """

    def __init__(self, source: str, manifests: Manifests) -> None:
        self._source, self._manifests = source, manifests
        self._arrivals: dict[object, Arrival] = {}
        self._templates: dict[bytes, Pod] = {}
        self._form = ""
        self._node_pods: list[Pod] = []
        self._untimed: list[Arrival] = []
        self._others: Counter[str] = Counter()
        self.exported: set[Key] = set()

    def add(self, place: str, value: Any) -> None:
        """Read a document, which may be a list."""
        kind = value.get("kind") if isinstance(value, dict) else None
        if isinstance(value, list):
            for index, item in enumerate(value):
                self.add(f"{place}, item {index}", item)
        elif isinstance(kind, str) and kind.endswith("List") and isinstance(value.get("items") or [], list):
            typed = {"apiVersion": value.get("apiVersion"), "kind": kind.removesuffix("List")}
            for index, item in enumerate(value.get("items") or ()):
                self.add(f"{place}, items[{index}]", typed | item if isinstance(item, dict) else item)
        elif kind == "Pod" and value.get("apiVersion") == "v1":
            self._add_pod(place, value)
        elif kind and (
            is_workload(str(value.get("apiVersion")), str(kind))
            or ARRIVAL in mapping_at(mapping_at(value, "metadata"), "annotations")
        ):
            raise ManifestError(f"{place}: only Pods are replayed; pass this {kind} with -f to have it from the start")
        else:
            add_document(self._manifests, place, value)
            self._others[str(kind)] += 1

    def arrivals(self) -> list[Arrival]:
        """Return the arrivals. A pod without a time arrives with the first."""
        found = list(self._arrivals.values())
        if len(self._untimed) == len(found) > 0 and all(each.duration == math.inf for each in found):
            raise ManifestError(f"{self._source}: no pod has a creationTimestamp, or {ARRIVAL} or {DURATION}")
        first = 0.0 if self._form in ("", OFFSET) else min(each.time for each in found)
        for each in self._untimed:
            each.time = first
        if kinds := ", ".join(f"{count} {kind}" for kind, count in sorted(self._others.items())):
            message = f"only Pods have times; these objects were added to the cluster: {kinds}"
            self._manifests.findings.append(Finding(FindingKind.NOTE, self._source, message))
        known = {key_of(item) for item in self._manifests.objects if isinstance(item, Pod)}
        if names := [pod.metadata.name for pod in self._node_pods if key_of(pod) not in known]:
            message = f"DaemonSet and static pods are not replayed; pass them with -f: {abbreviated(names)}"
            self._manifests.findings.append(Finding(FindingKind.NOT_SIMULATED, self._source, message, len(names)))
        return found

    def _add_pod(self, place: str, value: dict[str, Any]) -> None:
        given = mapping_at(value, "metadata")
        if not given.get("name") and isinstance(prefix := given.get("generateName"), str):
            value = value | {"metadata": given | {"name": f"{prefix}{len(self._arrivals)}"}}
        pod = cast("Pod", decode_document(place, value, Pod, own=False))
        meta = pod.metadata
        if belongs_to_node(pod):
            self._node_pods.append(pod)
            return
        named = f"{place}: Pod {meta.name}"
        _check_spelling(named, pod)
        problems = () if given.get("resourceVersion") else field_problems(Pod, value)
        self._manifests.findings += [Finding(FindingKind.NOT_SIMULATED, named, problem) for problem in problems]
        moment = _annotation(named, pod, ARRIVAL, _NOTATION.moment)
        duration = _annotation(named, pod, DURATION, _NOTATION.duration)
        try:
            if moment is None and meta.creation_timestamp:
                moment = Moment(parse_time(meta.creation_timestamp), "a date with a time zone")
            duration = _recorded_duration(pod, value) if duration is None else duration
        except ValueError as exc:
            raise ManifestError(f"{named}: {exc}") from exc
        namespace = given.get("namespace") or self._manifests.namespace or "default"
        template = self._template(pod, namespace, mapping_at(value, "spec").get("schedulerName") or "")
        arrival = Arrival(math.inf if moment is None else moment.seconds, duration, meta.name, template, place)
        identity = meta.uid if given.get("uid") else len(self._arrivals)  # Decoding fills in a missing UID.
        self._arrivals[identity] = arrival  # A later export of the same pod knows more.
        if meta.creation_timestamp:
            self.exported.add((namespace, meta.name))
        if moment is None:
            self._untimed.append(arrival)
        elif moment.form != (form := self._form or moment.form):
            raise ManifestError(f"{named}: its arrival is {moment.form}, but an earlier one is {form}")
        else:
            self._form = form

    def _template(self, pod: Pod, namespace: str, scheduler: str) -> Pod:
        """Return the pod as it was submitted, without its name and times."""
        meta = pod.metadata
        metadata = ObjectMeta(
            namespace=namespace,
            labels=meta.labels,
            annotations={key: text for key, text in meta.annotations.items() if key not in (ARRIVAL, DURATION)},
            owner_references=meta.owner_references,
        )
        template = Pod(metadata=metadata, spec=replace(pod.spec, node_name="", scheduler_name=scheduler))
        return self._templates.setdefault(msgspec.msgpack.encode(template), template)


def _check_spelling(named: str, pod: Pod) -> None:
    for key in pod.metadata.annotations:
        if key.startswith("berth") and key not in (ARRIVAL, DURATION):
            for meant in difflib.get_close_matches(key, (ARRIVAL, DURATION), n=1, cutoff=0.85):
                raise ManifestError(f"{named}: unknown annotation {key}; did you mean {meant}?")


def _annotation(named: str, pod: Pod, key: str, parse: Callable[[str], T]) -> T | None:
    if (text := pod.metadata.annotations.get(key)) is None:
        return None
    try:
        return parse(text.strip())
    except ValueError as exc:
        raise ManifestError(f"{named}: annotation {key}: {text[:60]!r}: {exc}") from exc


def _recorded_duration(pod: Pod, value: dict[str, Any]) -> float:
    """Return the time from a pod's start to its end, or infinity if it has not ended. Raises ValueError."""
    status, meta = mapping_at(value, "status"), pod.metadata
    ends = [meta.deletion_timestamp]
    if is_terminal(pod):
        containers = [*(status.get("containerStatuses") or ()), *(status.get("initContainerStatuses") or ())]
        ends = [mapping_at(mapping_at(each, "state"), "terminated").get("finishedAt") for each in containers]
        if not any(ends):  # An evicted pod may have lost its containers' states.
            ends = [each.last_transition_time for each in pod.status.conditions] or [pod.status.start_time]
    start = pod.status.start_time or meta.creation_timestamp
    if not (start and any(ends)):
        return 0.0 if is_terminal(pod) else math.inf
    return max(max(parse_time(str(end)) for end in ends if end) - parse_time(start), 0.0)
