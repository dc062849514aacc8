import pytest

from scheduler.api.kinds import built_in
from scheduler.assembly.configuration import check_plugins
from scheduler.assembly.declarations import STANDARD, rbac_rules, watched_kinds
from scheduler.config.errors import ConfigError
from scheduler.testing.cases import CaseRunner
from tests.fakes.kinds import GATES, GROUPS, NODE, REGISTRY, NeedsGroup, config, document, group, pod


def profiles(value):
    return check_plugins(config(value), gates=GATES, registry=REGISTRY, source="")


def only(*names):
    enabled = [{"name": name} for name in ("PrioritySort", "DefaultBinder", *names)]
    plugins = {"multiPoint": {"disabled": [{"name": "*"}], "enabled": enabled}}
    return profiles({**document(), "profiles": [{"plugins": plugins}]})


def test_default_plugins_declare_the_standard_kinds_and_optional_device_kinds():
    declared = watched_kinds(profiles(document(enabled=False)))
    devices = {("ResourceClaim", True), ("ResourceSlice", True), ("DeviceTaintRule", True)}
    standard = {(kind.key, kind.optional) for kind in STANDARD}
    assert {(kind.key, kind.optional) for kind in declared} == standard | devices


def test_rules_cover_only_enabled_plugins():
    assert rbac_rules(only("NeedsGroup")) == [
        {"apiGroups": [""], "resources": ["pods/binding"], "verbs": ["create"]},
        {"apiGroups": ["a.example"], "resources": ["podgroups"], "verbs": ["get", "list", "watch"]},
        {"apiGroups": ["a.example"], "resources": ["podgroups/status"], "verbs": ["patch"]},
    ]


def test_external_plugin_without_a_declaration_gets_the_standard_kinds(monkeypatch):
    monkeypatch.setattr(NeedsGroup, "watches", ())
    assert watched_kinds(only("NeedsGroup")) == list(STANDARD)


@pytest.mark.parametrize("watches", [GROUPS, ("Service",), built_in("Pod")])
def test_invalid_declaration_is_a_configuration_error(monkeypatch, watches):
    monkeypatch.setattr(NeedsGroup, "watches", watches)
    with pytest.raises(ConfigError, match=r"NeedsGroup.*`watches`"):
        only("NeedsGroup")


@pytest.mark.parametrize(("api_version", "best"), [("a.example/v1", ["n"]), ("b.example/v1", [])])
def test_cases_read_declared_kinds(api_version, best):
    case = {"config": document(), "objects": [NODE, group(1, api_version)], "pod": pod("p")}
    assert list(CaseRunner(REGISTRY, GATES).run(case).best) == best
