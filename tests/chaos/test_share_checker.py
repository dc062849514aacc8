"""The checks of vGPU shares accept a correct history, and each rejects a faulty one."""

from dataclasses import replace

import pytest

from e2e.chaos import checker
from e2e.chaos.history import Node, Pod

NODE = Node(0, "node", {})


def pod(name, card="node-0", memory=600, **fields):
    return Pod(0, name, {}, "node", vgpu_memory=600, shares=card and f"{card},NVIDIA,{memory},0:", **fields)


def found(*pods):
    return [violation.check for violation in checker.check([NODE, *pods])]


@pytest.mark.parametrize("end", ["deleted", "terminating"])
def test_a_share_may_be_given_again_once_its_pod_ends(end):
    pending = replace(pod("c", ""), node="")
    assert found(pod("a"), pod("a"), pod("b", "node-1"), pending, pod("a", **{end: True}), pod("c")) == []


def test_a_share_that_is_given_twice():
    assert found(pod("a"), pod("b"), pod("b"), pod("c", "node-1")) == [checker.DOUBLE_SHARE]


@pytest.mark.parametrize(
    "pods",
    [
        [pod("a", "")],
        [pod("a", "other-0")],
        [pod("a", memory=599)],
        [replace(pod("a"), node="")],
        [pod("a"), pod("a", "node-1")],
    ],
)
def test_a_share_that_is_missing_misplaced_early_or_changed(pods):
    assert found(*pods) == [checker.WRONG_SHARE]
