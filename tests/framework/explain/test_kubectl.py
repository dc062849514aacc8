"""Suggested commands are complete and safe to paste, or absent."""

import shlex

import pytest

from scheduler.framework.explain.explainers import attributed
from scheduler.framework.explain.kubectl import command, shell_lines
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.server.redaction import redacted
from tests.builders import node, pod
from tests.explain.whynot.cluster import Cluster
from tests.server.test_redaction import only_shop
from tests.simulate.test_pending import explained


def commands(why_not):
    return {one.kind: one.commands for one in why_not.helps}


def tainted(key="gpu"):
    return node("a").capacity(cpu="2").taint(key)


@pytest.mark.parametrize("name", ["a b", "$(id)", "`id`", "a;b", "it's", "*"])
def test_shell_syntax_is_quoted(name):
    (line,) = shell_lines([command("uncordon", name)])
    assert line.startswith("kubectl uncordon '")
    assert shlex.split(line) == ["kubectl", "uncordon", name]


@pytest.mark.parametrize("name", ["--all", "a\nb", "\x1b[2J", "\u202e"])
def test_one_unsafe_name_removes_all_lines(name):
    assert shell_lines([command("uncordon", "a"), command("uncordon", name)]) == ()


@pytest.mark.parametrize("value", ["uncordon a", ["uncordon", "a"], [["scale", 1]]])
def test_malformed_commands_of_a_plugin_are_rejected(value):
    with pytest.raises(TypeError, match="list of commands"):
        attributed(Suggestion(kind="x", what=str, kubectl=value), "Plugin")


def test_a_pair_with_an_immutable_field_has_no_commands():
    assert commands(Cluster([tainted()]).why_not(pod("p")))["removeTaint"] == ("kubectl taint node a gpu:NoSchedule-",)
    found = commands(Cluster([tainted()]).why_not(pod("p").cpu("3")))
    assert any("lowerRequests" in kind for kind in found)
    assert not any(found.values())


def test_a_condition_taint_is_not_removed_by_command():
    assert commands(Cluster([tainted("node.kubernetes.io/not-ready")]).why_not(pod("p")))["removeTaint"] == ()


def test_simulated_pods_get_their_own_names_unless_a_controller_names_them():
    decisions = explained(tainted(), pod("p"), pod("q"), pod("web-0").owned_by("ReplicaSet", "web"))
    found = {name: commands(one.why_not) for name, one in decisions.items()}
    for name in "pq":
        assert found[name]["tolerate"][0].startswith(f"kubectl patch pod {name} -n default ")
    assert (found["web-0"]["tolerate"], len(found["web-0"]["removeTaint"])) == ((), 1)


@pytest.mark.parametrize(("key", "lines"), [("example.com/gpu", 1), ("bank/gpu", 0)])
async def test_redaction_drops_a_command_instead_of_altering_it(key, lines):
    view = await redacted(Cluster([tainted(key)]).why_not(pod("p").namespace("shop")), "shop/p", only_shop)
    assert len(commands(view)["tolerate"]) == lines
