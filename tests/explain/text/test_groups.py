"""Queues and pod groups as text."""

from __future__ import annotations

import io

from msgspec.structs import replace

from scheduler.explain.text.grid import show
from scheduler.explain.text.groups import group_parts, queue_parts
from tests.fakes.groups import GROUP, QUEUES


def lines(parts):
    stream = io.StringIO()
    show(stream, parts)
    return [" ".join(line.split()) for line in stream.getvalue().splitlines()]


def test_a_queue_has_a_row_for_each_resource():
    assert lines(queue_parts(QUEUES))[1:5] == [
        "default (in root) Open 1 - cpu - 0 0 - -",
        "research Open 2 50% cpu 4 2 5 4 1 Inqueue, 1 Running",
        "memory 512Gi 128Gi 384Gi -",
        "nvidia.com/gpu 8 0 8 -",
    ]
    assert lines(queue_parts(replace(QUEUES, queues=()))) == ["There are no queues."]


def test_a_group_lists_blockers_members_and_suggestions():
    text = lines(group_parts(GROUP))
    assert text[1].startswith("proportion: queue research would exceed")
    assert "5 Unschedulable w-0, w-1, w-2 and 2 more 2/5 tasks" in text
    assert text[-2:] == ["This would admit it", "removing shop/web-1"]


def test_a_search_without_results_says_what_it_tried():
    text = lines(group_parts(replace(GROUP, helps=(), not_tried=("out of time",))))
    assert text[-2:] == ["None of the changes tried would admit it (3 dry runs)", "(out of time)"]
