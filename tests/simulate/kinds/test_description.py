"""Tests the validation and lookup of descriptions, and the fields that they read."""

from __future__ import annotations

import re

import pytest

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.kinds.catalog import Catalog, built_in
from scheduler.simulate.kinds.description import read_description
from scheduler.simulate.kinds.fields import field_paths
from tests.simulate.kinds.samples import description, names, read, sample, trainer, world_of


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ("{}", "spec.roles: missing"),
        ("versions: []", "spec.versions: Expected `array` of length >= 1"),
        ("group: example.com/v1", "spec.group: write the API group alone"),
        ("{group: apps, kind: Deployment}", "spec.kind: apps/v1 Deployment is built in"),
        ("roles: [{templat: spec.t}]", 'spec.roles[0]: unknown field templat; did you mean "template"?'),
        ("template: spec.t", "spec: unknown field template; it does not belong at this level"),
        ("roles: [{replicas: 1}]", "spec.roles[0]: needs `template`"),
        ("roles: [{template: .spec.t}]", "spec.roles[0].template: '.spec.t' is not a valid expression"),
        ("roles: [{template: '${spec.t}'}]", "without ${...}"),
        ("roles: [{template: spce.t}]", "spec.roles[0].template: spce is not defined here; the variables are"),
        ("roles: [{template: item.t}]", "item is not defined here"),
        ("roles: [{template: spec.t, firstIndex: sum(1)}]", "spec.roles[0].firstIndex: sum is not a function"),
        ("roles: [{template: spec.t, name: '${spec.a'}]", "spec.roles[0].name: '${spec.a' has an unclosed ${"),
        ("roles: [{template: spec.a}, {template: spec.b}]", "spec.roles[0]: needs `name`"),
        ("roles: [{template: item, each: spec.a, name: a}]", "needs `labels` or `selector`"),
        ("roles: [{template: spec.t, indexLabels: [a]}]", "need firstIndex"),
        ("roles: [{template: spec.t, podName: a, job: {name: a}}]", "a role with `job` cannot have"),
        ("{let: {spec: 1}, roles: [{template: spec.t}]}", "spec.let.spec: a variable needs a new name"),
        ("{scale: [{field: spec.a + 1}], roles: [{template: spec.t}]}", "spec.scale[0].field: expected a path"),
        ("objects: [{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {}}]", "under `roles`"),
        ("gangs: [{api: YuniKorn}]", "spec.gangs[0].api: Invalid enum value 'YuniKorn'"),
    ],
)
def test_an_invalid_description_names_its_field(spec: str, message: str) -> None:
    with pytest.raises(ManifestError, match=f"^input-0: WorkloadKind: .*{re.escape(message)}"):
        read([description(spec)])


def test_another_version_of_the_format_is_refused() -> None:
    with pytest.raises(ManifestError, match=r"use simulate\.berth\.dev/v1alpha1"):
        read([description("{}") | {"apiVersion": "simulate.berth.dev/v2"}])


def test_a_description_applies_to_earlier_inputs_and_replaces_a_built_in_one() -> None:
    kind = description("roles: [{template: spec.template, replicas: spec.n}]")
    assert names(world_of([trainer("{n: 2, template: POD}")], [kind])) == ["x-new-1", "x-new-2"]
    kind["spec"] |= {"group": "argoproj.io", "kind": "Rollout", "versions": ["v1alpha1"]}
    assert names(world_of([sample("Rollout"), kind])) == ["x"]


def test_a_kind_that_creates_itself_is_refused() -> None:
    kind = description("objects: [{apiVersion: example.com/v1, kind: Trainer, metadata: {name: a}, spec: '${spec}'}]")
    each = read_description("", kind)
    assert field_paths(each, Catalog([each])) == {"": {("spec",): True}}
    with pytest.raises(ManifestError, match="its objects nest too deeply"):
        read([kind, trainer("{}")])


def test_each_built_in_description_names_its_source_and_its_limits() -> None:
    assert len(built_in()) >= 10
    for each in built_in():
        assert each.checked_against is not None
        assert each.checked_against.files
        assert each.leaves_out


@pytest.mark.parametrize(
    ("name", "kind"),
    [("LWS", "LeaderWorkerSet"), ("jobsets.jobset.x-k8s.io", "JobSet"), ("rayjob.v1.ray.io", "RayJob"), ("ro.a", None)],
)
def test_finds_a_kind_by_its_names(name: str, kind: str | None) -> None:
    assert getattr(Catalog().find(name), "kind", None) == kind


def test_field_paths_follow_variables_and_tell_tests_from_reads() -> None:
    kind = description("""
        let: {main: spec.a or spec.b}
        finished: has_condition(status.conditions, 'Done')
        roles:
        - {each: main.groups, when: item.extra, name: '${key}', template: item.pod, labels: {a: b}}""")
    assert field_paths(read_description("", kind))[""] == {
        **{("spec", name): False for name in "ab"},
        **{("spec", name, "groups", "*", *rest): False for name in "ab" for rest in ((), ("extra",))},
        **{("spec", name, "groups", "*", "pod"): True for name in "ab"},
        **{("status", "conditions", "*", key): True for key in ("type", "status")},
    }


def test_field_paths_reach_into_the_spec_of_a_child() -> None:
    catalog = Catalog()
    kind = catalog.find("rayjob")
    assert kind is not None
    paths = field_paths(kind, catalog)[""]
    assert paths["spec", "rayClusterSpec", "workerGroupSpecs", "*", "template"]
    assert not paths.get(("spec", "rayClusterSpec"))


def test_roles_that_wait_for_each_other_are_refused() -> None:
    kind = description("roles: [{name: a, template: spec.template, after: {role: a}}]")
    with pytest.raises(ManifestError, match="its roles wait for each other: x:a"):
        read([kind, trainer("template: POD")])
