"""Follows pods, groups and events through watches, and reduces them to what is compared."""

from __future__ import annotations

import copy
import http.client
import re
import threading
from collections import defaultdict
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from e2e.gangs.manifests import GROUPS

if TYPE_CHECKING:
    from collections.abc import Callable

    from e2e.controlplane import ApiClient
    from e2e.gangs.manifests import Object

State = dict[str, dict[str, Any]]
"""The compared fields by `Pod/NAME` and `PodGroup/NAME`. A field that would be empty is absent."""

_WATCHED = {"Pod": "/api/v1/pods", "PodGroup": f"/apis/{GROUPS}/podgroups", "Event": "/apis/events.k8s.io/v1/events"}
_LONGEST_RUN = 24 * 3600
_PATIENCE = 120.0
_LANE = re.compile(r"lane\d+-(\d+/)?")
_FIRST_PLACEMENT = re.compile(
    r"(0/(?:[2-9]|\d\d+) placements are available, first placement status: ).*?(?=, pod group preemption: |$)"
)


class Observer:
    """The state of every namespace. Its threads end with the API server."""

    def __init__(self, api: ApiClient) -> None:
        self._changed = threading.Condition()
        self._states: dict[str, State] = defaultdict(dict)
        self._events: dict[tuple[str, str], set[str]] = defaultdict(set)
        for kind, path in _WATCHED.items():
            threading.Thread(target=self._follow, args=(api, kind, path), name=f"watch-{kind}", daemon=True).start()

    def state(self, namespace: str) -> State:
        """Return a copy of a namespace's state, without what kube-scheduler chooses at random."""
        with self._changed:
            state = copy.deepcopy(self._states[namespace])
            for key, each in state.items():
                if events := self._events.get((namespace, key)):
                    each["events"] = sorted(events)
        placed = {each.get("group") for each in state.values() if "node" in each}
        for each in state.values():
            group = each.get("group")
            if "conditions" in each and "topology" in state.get(f"PodGroup/{group}", ()):
                # When no placement fits, the members get their messages from a random one.
                last = each["conditions"][-1]
                each["conditions"] = [last if group in placed else last.partition(":")[0]]
        return state

    def wait(self, what: str, namespace: str, condition: Callable[[State], bool]) -> None:
        """Wait until a namespace's state meets a condition. Raises TimeoutError."""
        with self._changed:
            if not self._changed.wait_for(lambda: condition(self._states[namespace]), _PATIENCE):
                raise TimeoutError(f"waited {_PATIENCE:.0f} s for {what}; the state is {self._states[namespace]}")

    def _follow(self, api: ApiClient, kind: str, path: str) -> None:
        with suppress(OSError, http.client.HTTPException):
            for change in api.watch(path, seconds=_LONGEST_RUN):
                with self._changed:
                    self._note(kind, change["object"], deleted=change["type"] == "DELETED")
                    self._changed.notify_all()

    def _note(self, kind: str, body: Object, *, deleted: bool) -> None:
        state = self._states[body["metadata"].get("namespace", "")]
        if kind == "Event":
            subject = body.get("regarding", {})
            # An event can arrive before its object does.
            key = f"{subject.get('kind')}/{subject.get('name')}"
            self._events[body["metadata"]["namespace"], key].add(_event(body))
        elif deleted:
            state.pop(f"{kind}/{body['metadata']['name']}", None)
        else:
            entry = state.setdefault(f"{kind}/{body['metadata']['name']}", {})
            for name, value in (_pod(body) if kind == "Pod" else _group(body)).items():
                entry[name] = value
                if not value:
                    del entry[name]
            _extend_history(entry, body["status"].get("conditions", ()))


def _pod(body: Object) -> Object:
    return {
        "group": body["spec"].get("schedulingGroup", {}).get("podGroupName"),
        "node": _plain(body["spec"].get("nodeName", "")),
        "nominated": _plain(body["status"].get("nominatedNodeName", "")),
        "terminating": "deletionTimestamp" in body["metadata"],
    }


def _group(body: Object) -> Object:
    return {
        "topology": "schedulingConstraints" in body["spec"],
        "observed": max(
            (each.get("observedGeneration", 0) for each in body["status"].get("conditions", ())), default=0
        ),
    }


def _event(body: Object) -> str:
    """The note is left out: that of a repeated event depends on what the scheduler had seen of the pod."""
    related = body.get("related", {})
    fields = (body["type"], body["reason"], body.get("action"), related.get("kind"), related.get("name"))
    return " ".join(filter(None, fields))


def _extend_history(entry: Object, conditions: list[Object]) -> None:
    for each in conditions:
        message = _FIRST_PLACEMENT.sub(r"\1ANY", _plain(each.get("message", "")))
        text = f"{each['type']}={each['status']} {each.get('reason', '')}: {message}".removesuffix(": ").strip()
        history = entry.setdefault("conditions", [])
        if text != next((old for old in reversed(history) if old.startswith(f"{each['type']}=")), None):
            history.append(text)


def _plain(text: str) -> str:
    return _LANE.sub("", text)
