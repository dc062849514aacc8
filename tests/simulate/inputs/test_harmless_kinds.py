"""Tests for the list of harmless kinds."""

from __future__ import annotations

from scheduler.api.resources import RESOURCES
from scheduler.simulate.inputs.harmless_kinds import is_harmless
from scheduler.simulate.workloads import API_VERSIONS


def test_both_the_group_and_the_kind_must_match() -> None:
    assert is_harmless("networking.istio.io/v1", "Gateway")
    assert is_harmless("networking.istio.io/v1beta1", "Gateway")
    assert not is_harmless("gateway.networking.k8s.io/v1", "Gateway")
    assert not is_harmless("networking.istio.io/v1", "Widget")


def test_no_kind_that_the_simulation_reads_is_listed() -> None:
    read = {resource.kind: resource.api_version for resource in RESOURCES} | API_VERSIONS
    assert [kind for kind, version in read.items() if is_harmless(version, kind)] == []
