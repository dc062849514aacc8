"""`berth explain` and `berth pending` for pods that no running Berth holds."""

import json

import pytest
from msgspec.structs import replace

from scheduler.cli.main import main
from scheduler.remote.api_client import ForbiddenError, RefusedError
from scheduler.remote.leader import ReachError
from tests.builders import node, pod
from tests.cli import test_explain
from tests.fakes.decisions import WEB

scheduler = test_explain.scheduler
KUBE = "default-scheduler"
NODE = node("a").capacity(cpu="4").build()


def theirs(name, cpu="9", *, owner=KUBE, message=""):
    built = pod(name).namespace("shop").cpu(cpu).scheduler(owner)
    if message:
        built = built.add("status.conditions", {"type": "PodScheduled", "status": "False", "message": message})
    return built


def answer(capsys, *arguments):
    assert main([*arguments, "-o", "json"]) == 0
    return json.loads(capsys.readouterr().out)


def failing(error):
    async def fail(*_):
        raise error

    return fail


class TestExplain:
    def test_the_status_is_quoted_as_text(self, scheduler, capsys):
        scheduler.cluster += [NODE, theirs("p", message="no\x1b[2Jroom").build()]
        assert main(["explain", "pod", "p"]) == 0
        out = capsys.readouterr().out
        assert f"shop/p is pending; its scheduler is {KUBE}\nIts status says: no" in out
        assert "\x1b" not in out

    def test_a_yielding_pod_is_not_taken_for_an_unschedulable_one(self, scheduler, capsys):
        condition = {"type": "PodScheduled", "status": "False", "reason": "Yielding"}
        scheduler.cluster += [NODE, theirs("p", "1", owner="second").add("status.conditions", condition).build()]
        assert main(["explain", "pod", "p"]) == 0
        out = capsys.readouterr().out
        assert "Its status says: Yielding" in out
        assert "has not retried it" not in out
        groups = answer(capsys, "pending")["groups"]
        assert [group["queues"] for group in groups if group["profile"] == "second"] == [{"binding": 1}]

    def test_a_new_pod_with_a_recorded_pods_name_is_evaluated(self, scheduler, capsys):
        scheduler.views[WEB.pod] = replace(WEB, state="Unknown")
        assert answer(capsys, "explain", "pod", "web-1")["source"] == "recorded"
        scheduler.cluster += [NODE, theirs("web-1").uid("another").build()]
        assert answer(capsys, "explain", "pod", "web-1")["scheduler"] == KUBE

    @pytest.mark.parametrize(
        ("denied", "source", "assumed"),
        [
            ("", "simulated", "kube-scheduler's default"),
            ("get", "recorded", "Berth's"),
            ("read", "recorded", "Berth's"),
        ],
    )
    def test_berths_profile_is_the_last_resort_for_a_placed_pod(self, scheduler, capsys, denied, source, assumed):
        scheduler.views["shop/p"] = type(WEB)(pod="shop/p", state="Scheduled", node="a", profile="other")
        scheduler.cluster += [NODE, theirs("p", "1", owner="other").on("a").build()]
        scheduler.denied.add(denied)
        found = answer(capsys, "explain", "pod", "p")
        assert (found["source"], found["scheduler"], found["pod"]["profile"]) == (source, "other", "other")
        assert found["assumedProfile"].startswith(assumed)

    def test_without_the_right_to_evaluate_only_the_status_is_shown(self, scheduler, capsys):
        scheduler.cluster.append(theirs("p", message="no room").build())
        scheduler.denied.add("read")
        found = answer(capsys, "explain", "pod", "p")
        assert (found["source"], found["reported"], "evaluation" in found) == ("reported", "no room", False)
        assert main(["explain", "pod", "p", "--from-cluster"]) == 1

    @pytest.mark.parametrize(
        ("error", "flags", "code"),
        [
            (ReachError("connection refused"), [], 0),
            (ForbiddenError(403, "", "denied"), ["--server=https://127.0.0.1:1"], 0),
            (ReachError("connection refused"), ["--server=https://127.0.0.1:1"], 1),
            (RefusedError(504, "", "too slow"), [], 1),
        ],
    )
    @pytest.mark.parametrize("command", ["explain pod p", "pending"])
    def test_a_scheduler_that_cannot_be_asked_is_named(self, scheduler, capsys, error, flags, code, command):
        scheduler.cluster += [NODE, theirs("p").build()]
        scheduler.pod = scheduler.pending = failing(error)
        assert main([*command.split(), *flags]) == code
        assert str(error) in capsys.readouterr().err

    def test_only_berth_has_records(self, scheduler, capsys):
        scheduler.cluster += [NODE, theirs("p").build()]
        assert main(["explain", "pod", "p", "--recorded"]) == 1
        assert "has no record of pod shop/p" in capsys.readouterr().err

    def test_the_first_profile_stands_in_for_a_missing_one(self, scheduler, capsys, tmp_path):
        file = tmp_path / "config.yaml"
        file.write_text(
            "{apiVersion: kubescheduler.config.k8s.io/v1, kind: KubeSchedulerConfiguration, profiles: "
            "[{schedulerName: lax, plugins: {multiPoint: {disabled: [{name: NodeResourcesFit}]}}}]}"
        )
        scheduler.cluster += [NODE, theirs("p").build()]
        found = answer(capsys, "explain", "pod", "p", f"--config={file}")
        assert (found["assumedProfile"], found["scheduler"]) == (f"profile lax of {file}", KUBE)
        assert (found["evaluation"]["decision"]["summary"]["node"], scheduler.asked) == ("a", [])


@pytest.mark.parametrize("command", ["explain pod p", "pending"])
@pytest.mark.parametrize(
    ("flags", "problem"),
    [
        ("--config=missing.yaml", "missing.yaml"),
        ("--config=README.md", "README.md"),
        ("--feature-gates=Nope=true", "Nope"),
        ("--config=x --recorded", "--config, --feature-gates and --emulated-version"),
    ],
)
def test_a_bad_configuration_is_an_invalid_flag(scheduler, capsys, command, flags, problem):
    assert main([*command.split(), *flags.split()]) == 2
    assert problem in capsys.readouterr().err


class TestPending:
    def test_other_schedulers_pods_follow_with_the_assumed_profile(self, scheduler, capsys):
        message = "0/1 nodes are available: 1 Insufficient cpu. preemption: not helpful."
        scheduler.cluster += [NODE, *(theirs(name, message=message).build() for name in "pq")]
        scheduler.cluster += [theirs("small", "1", owner="typo").build(), theirs("g").gate("wait").build()]
        assert main(["pending"]) == 0
        lines = [" ".join(line.split()) for line in capsys.readouterr().out.splitlines()]
        assert lines[0].startswith("5 pods are waiting")
        assert f"2 shop/p and 1 more - - NodeResourcesFit {KUBE}" in lines
        assert f"1 shop/g - - SchedulingGates {KUBE}" in lines
        remark = "evaluated locally: a node has room for one such pod"
        assert lines[lines.index("shop/small: typo has reported nothing") + 1] == remark
        assert sum(line.startswith("evaluated locally") for line in lines) == 1
        assert f"{KUBE} are from its pods' status. BLOCKED BY assumes kube-scheduler's default" in " ".join(lines)

    @pytest.mark.parametrize(("owner", "flags"), [(KUBE, ["--recorded"]), ("volcano", [])])
    def test_no_profile_is_assumed(self, scheduler, capsys, owner, flags):
        scheduler.cluster += [NODE, theirs("p", owner=owner, message="no room").build()]
        (group,) = answer(capsys, "pending", "--from-cluster", *flags)["groups"]
        assert (group["cause"], group["plugins"], "assumedProfile" in group) == ("no room", [], False)

    def test_groups_after_the_time_limit_keep_their_report(self, scheduler, capsys, monkeypatch):
        monkeypatch.setattr("scheduler.simulate.local_explain._SECONDS", 0)
        scheduler.cluster += [NODE, theirs("p", message="no room").build()]
        (group,) = answer(capsys, "pending", "--from-cluster")["groups"]
        assert (group["cause"], "assumedProfile" in group) == ("no room", False)

    def test_an_unreadable_pod_hides_no_other(self, scheduler, capsys):
        scheduler.cluster += [NODE, theirs("bad", "1x").build(), theirs("p").build()]
        groups = answer(capsys, "pending", "--from-cluster")["groups"]
        assert [group["example"] for group in groups] == ["shop/bad", "shop/p"]

    def test_a_removed_gate_is_no_report(self, scheduler, capsys):
        scheduler.cluster.append(theirs("p").condition("PodScheduled", "False", "SchedulingGated").build())
        assert answer(capsys, "pending", "--from-cluster", "--recorded")["queues"] == {"untried": 1}

    def test_an_empty_list_does_not_speak_for_pods_that_cannot_be_listed(self, scheduler, capsys):
        scheduler.denied.add("list")
        assert main(["pending", "-n", "lab"]) == 0
        assert capsys.readouterr().out == (
            "None of Berth's pods are waiting.\nOther schedulers' pods are not listed: cannot list pods: forbidden\n"
        )
