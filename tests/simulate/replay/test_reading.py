"""CSV files as spreadsheets save them, and pod manifests with times."""

from __future__ import annotations

import json
import math
from typing import TYPE_CHECKING, Any

import pytest

from scheduler.api.defaults import apply_defaults
from scheduler.api.objects import Pod
from scheduler.api.requests import incoming_requests
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.inputs.collection import Manifests
from scheduler.simulate.inputs.documents import parse_documents
from scheduler.simulate.replay.reading import read_trace

if TYPE_CHECKING:
    from pathlib import Path

EXPECTED = [("a", 0, 5400, {"cpu": 500, "memory": 2**31}), ("b", 60, 30, {"cpu": 2000, "memory": 2**29})]
START = "2026-03-01T09:00:00Z"
PLAIN = "name,arrival,duration,cpu,memory\na,0,5400,0.5,2Gi\nb,60,30,2,512Mi\n"


def read(directory: Path, content: str | bytes, manifests: Manifests | None = None) -> list[tuple[Any, ...]]:
    path = directory / "jobs"
    path.write_bytes(content.encode() if isinstance(content, str) else content)
    arrivals = read_trace(str(path), manifests or Manifests())[0].arrivals
    return [(each.name, each.time, each.duration, incoming_requests(each.template)) for each in arrivals]


@pytest.mark.parametrize(
    "content",
    [
        PLAIN,
        PLAIN.replace("\n", "\r\n").encode("utf-8-sig"),
        PLAIN.replace(",", "\t").encode("utf-16"),
        "sep=;\nJobs;\n\n Name ;ARRIVAL;Run time;CPU;Memory (GiB);;\nb;1m;30s;2;0,5;;\n;;;;\na;0;1h30m;0,5;2;;\n;;;\n",
        'name,submit_time,duration (min),cpu_milli,memory_mib\n"a",0,90,500,2048\nb,60,0.5,"2,000",512\n',
        "name,arrival,end,cpu,memory\na,2026-03-01 09:00,2026-03-01 10:30,500m,2 GiB\n"
        "b,2026-03-01 09:01:00,2026-03-01 09:01:30,2,512Mi\n",
        "name,arrival,duration,cpu,memory\na,3/13/2026 12:59 PM,1:30:00,.5,2Gi\nb,3/13/2026 1:00 PM,0:00:30,2,512Mi\n",
    ],
)
def test_spreadsheet_forms_give_the_same_workload(tmp_path: Path, content: str | bytes) -> None:
    assert read(tmp_path, content) == EXPECTED


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("arrival,memory\n0,1Gi\n\n0,512\n", r"jobs: line 4, column 2 \(memory\): '512': its unit is unclear"),
        ('arrival,duration\n0,"1,000"\n', "line 2, column 2 .* could mean 1000 or 1"),
        ("arrival;duration\n0;1.000\n", "could mean 1000 or 1"),
        ("arrival\n01/02/2026\n", "order of day, month and year is ambiguous"),
        ("arrival,duration\n0,1:30\n", "hours or minutes"),
        ("arrival\n46000.25\n", "seconds or a spreadsheet's dates"),
        ("arrival\n5\n2026-01-01\n", "line 3.* an earlier time is an offset"),
        ("arrival,cpu\n0,0,5\n", "line 2: a value has no heading"),
        ("arrival,gpu\n0,0.5\n", "whole units"),
        ("arrival,duration\n0,-5\n", "negative"),
        ("arrival,cpu\n,1\n", "needs an arrival"),
        ("arrival,cpu,cores\n0,1,1\n", "both give the cpu"),
        ("arrival,memory (G)\n0,1\n", "line 1, column 2: .* unknown unit"),
        ("cpu\n1\n", "no header has a column named arrival"),
        ("arrival\n", "no pods"),
        ("{apiVersion: v1, kind: Pod, metadata: {name: a}}", "no pod has a creationTimestamp"),
        ("{apiVersion: v1, kind: Pod, metadata: {name: a, annotations: {berth.dev/arival: 1s}}}", "did you mean"),
        ("{apiVersion: batch/v1, kind: Job, metadata: {name: a}}", "only Pods are replayed"),
    ],
)
def test_ambiguous_and_invalid_input_is_refused(tmp_path: Path, content: str, message: str) -> None:
    with pytest.raises(ManifestError, match=message):
        read(tmp_path, content)


def test_unknown_columns_are_reported(tmp_path: Path) -> None:
    manifests = Manifests()
    assert read(tmp_path, "arrival,duration,gpu_milli,amd.com/gpu\n0,1,460,2\n", manifests)[0][3] == {"amd.com/gpu": 2}
    assert "ignored: gpu_milli" in str(manifests.findings[0])


def test_an_exported_pod_runs_from_its_start_to_its_last_containers_end(tmp_path: Path) -> None:
    def exported(name: str, created: str, **status: Any) -> dict[str, Any]:
        metadata = {"name": name, "creationTimestamp": f"2026-03-01T{created}:00Z"}
        return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"nodeName": "x"}, "status": status}

    ends = [{"name": "c", "state": {"terminated": {"finishedAt": f"2026-03-01T09:{at}:00Z"}}} for at in (30, 20)]
    done = exported("done", "09:00", phase="Succeeded", startTime="2026-03-01T09:10:00Z", containerStatuses=ends)
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": [exported("web", "09:05", phase="Running"), done]})
    assert read(tmp_path, text) == [("done", 0, 1200, {}), ("web", 300, math.inf, {})]


@pytest.mark.parametrize("name", ["", "pods.json"])
def test_a_list_in_the_api_servers_form_keeps_its_finish_times(tmp_path: Path, name: str) -> None:
    metadata = {"name": "a", "namespace": "n", "uid": "u", "resourceVersion": "7", "creationTimestamp": START}
    state = {"name": "c", "state": {"terminated": {"finishedAt": "2026-03-01T09:01:00Z"}}}
    status = {"phase": "Succeeded", "startTime": START, "containerStatuses": [state]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": [{"name": "c"}]}}
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": [apply_defaults(pod | {"status": status})]})
    assert isinstance(next(parse_documents("", text.encode(), []))[1]["items"][0], Pod)  # which has no finish times
    (tmp_path / "pods.json").write_text(text)
    trace, exported = read_trace(str(tmp_path / name), Manifests())
    assert ([each.duration for each in trace.arrivals], exported) == ([60], {("n", "a")})
