"""The chart's alerts, evaluated by promtool on series with one sample per minute."""

from __future__ import annotations

import subprocess
from typing import TYPE_CHECKING, NamedTuple

import pytest
import yaml

from e2e import tools
from e2e.chart import ROOT, one, reservation
from scheduler.api.reservation import KEY

if TYPE_CHECKING:
    from pathlib import Path

    from e2e.chart import Helm, Object


class Case(NamedTuple):
    """Series in promtool's notation, and the only alert that fires at minute 40 ("" for none)."""

    alert: str
    series: dict[str, str]


LEADER, STANDBY = (f'leader_election_master_status{{instance="{name}"}}' for name in "ab")
STALENESS = 'berth_cache_staleness_seconds{resource="pods"}'
ERRORS = 'scheduler_schedule_attempts_total{result="error"}'
UNSUPPORTED = "berth_kubernetes_version_unsupported{}"
HEALTHY = {"up{}": "1+0x40", LEADER: "1+0x40", STANDBY: "0+0x40", STALENESS: "20+0x40"}
COUNTERS = {
    "BerthConfigurationRefused": 'berth_config_reloads_total{source="file",result="rejected"}',
    "BerthCacheWasRepaired": 'berth_cache_repairs_total{resource="pods"}',
    "BerthObjectErrors": 'berth_object_errors_total{kind="Pod"}',
    "BerthPluginErrors": 'berth_plugin_errors_total{plugin="Custom"}',
    "BerthFastPathErrors": "berth_fast_path_errors_total{}",
    "BerthPreemptionBacksOff": "berth_preemption_backoffs_total{}",
    "BerthDeviceAllocatedTwice": 'berth_device_conflicts_total{driver="gpu.example.com"}',
    "BerthNodeOvercommitted": "berth_node_overcommits_total{}",
}


def attempts(*, fast_percent: int) -> dict[str, str]:
    buckets = {"0.5": fast_percent, "4": 100, "+Inf": 100}
    name = "scheduler_scheduling_attempt_duration_seconds_bucket"
    return {f'{name}{{le="{bound}"}}': f"0+{count}x40" for bound, count in buckets.items()}


def taint(scheduler_name: str = "berth", uid: str = "0123abcd", *, key: str = KEY, exporter: str = "a") -> str:
    value = reservation(scheduler_name, uid)["value"]
    return f'kube_node_spec_taint{{node="n",key="{key}",value="{value}",effect="NoSchedule",instance="{exporter}"}}'


def printed_line() -> str:
    """Return the line of docs/operations.md that removes all reservations."""
    lines = (ROOT / "docs" / "operations.md").read_text().splitlines()
    (line,) = (line.strip() for line in lines if line.startswith("    kubectl get nodes"))
    return line


STUCK = "BerthReservationIsStuck"
CASES = {
    "healthy": Case("", dict.fromkeys(COUNTERS.values(), "0+0x40") | attempts(fast_percent=100)),
    "down": Case("BerthDown", {"up{}": "1+0x20 0+0x20"}),
    "restarting": Case("", {"up{}": "1+0x37 0+0x2"}),
    "no leader": Case("BerthHasNoLeader", {LEADER: "1+0x30 0+0x10"}),
    "failover": Case("", {LEADER: "1+0x30 0+0x10", STANDBY: "0+0x31 1+0x9"}),
    "lasting errors": Case("BerthSchedulingErrors", {ERRORS: "0+1x40"}),
    "one error": Case("", {ERRORS: "0+0x37 1+0x2"}),
    "backlog": Case("BerthQueueIsNotWorkedOff", {'scheduler_pending_pods{queue="active",instance="a"}': "5+0x40"}),
    "queue of a standby": Case("", {'scheduler_pending_pods{queue="active",instance="b"}': "5+0x40"}),
    "slow": Case("BerthSchedulingIsSlow", attempts(fast_percent=90)),
    "stale": Case("BerthCacheIsStale", {STALENESS: "20+0x37 80+60x2"}),
    "reconnecting": Case("", {STALENESS: "20+0x37 45+0x2"}),
    "accepted reloads": Case("", {'berth_config_reloads_total{result="success"}': "0+1x40"}),
    "old increments": Case("", dict.fromkeys(COUNTERS.values(), "0+0x10 1+0x30")),
    "missed scrapes": Case("", dict.fromkeys(COUNTERS.values(), "1+0x22 stale _x4 1+0x12")),
    "stuck reservation": Case(STUCK, {taint(): "_x24 1+0x16"}),
    "stuck across a restart of the exporter": Case(STUCK, {taint(): "1+0x34 stale", taint(exporter="b"): "_x35 1+0x5"}),
    "reservation just past its deadline": Case("", {taint(): "_x27 1+0x13"}),
    "lifted reservation": Case("", {taint(): "1+0x37 stale"}),
    "successive holders": Case("", {taint(uid=f"{n:08}"): f"_x{5 * n} 1+0x4 stale" for n in range(1, 9)}),
    "other taints": Case("", {taint("berth-2"): "1+0x40", taint(key="gpu"): "1+0x40"}),
    "reservations denied": Case("BerthReservationsDenied", {"berth_reservations_denied{}": "0+0x30 1+0x10"}),
    "reservations denied briefly": Case("", {"berth_reservations_denied{}": "0+0x35 1+0x2 0+0x2"}),
    "newer Kubernetes": Case("BerthKubernetesVersionUnsupported", {UNSUPPORTED: "0+0x30 1+0x10"}),
    "Berth upgraded": Case("", {UNSUPPORTED: "1+0x30 0+0x10"}),
    **{f"{alert} from zero": Case(alert, {name: "0+0x35 1+0x5"}) for alert, name in COUNTERS.items()},
    **{f"{alert} first scraped at 1": Case(alert, {name: "_x35 1+0x5"}) for alert, name in COUNTERS.items()},
}


@pytest.fixture(scope="module")
def rules(helm: Helm) -> Object:
    return one(helm.render("--set", "prometheusRule.enabled=true"), "PrometheusRule")["spec"]


def evaluate(rules: Object, case: Case, directory: Path, *checks: Object) -> subprocess.CompletedProcess[str]:
    series = [
        {"series": name.replace("{", '{job="berth",namespace="kube-system",'), "values": values}
        for name, values in (HEALTHY | case.series).items()
    ]
    firing = {
        "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
        "eval_time": "40m",
        "exp_samples": [{"labels": f'{{alertname="{case.alert}"}}', "value": 1}] if case.alert else [],
    }
    test = {"interval": "1m", "input_series": series, "promql_expr_test": [firing], "alert_rule_test": list(checks)}
    (directory / "rules.yaml").write_text(yaml.safe_dump(rules))
    (directory / "test.yaml").write_text(yaml.safe_dump({"rule_files": ["rules.yaml"], "tests": [test]}))
    command = [tools.binary("promtool"), "test", "rules", directory / "test.yaml"]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)


@pytest.mark.parametrize("case", CASES.values(), ids=CASES.keys())
def test_only_the_expected_alert_fires(rules: Object, case: Case, tmp_path: Path):
    result = evaluate(rules, case, tmp_path)
    assert result.returncode == 0, result.stdout


def test_an_unexpected_alert_fails_the_check(rules: Object, tmp_path: Path):
    result = evaluate(rules, CASES["stale"]._replace(alert=""), tmp_path)
    assert result.returncode != 0
    assert "BerthCacheIsStale" in result.stdout


def test_every_alert_has_a_case(rules: Object):
    alerts = {rule["alert"] for group in rules["groups"] for rule in group["rules"] if "alert" in rule}
    assert alerts == {case.alert for case in CASES.values() if case.alert}


@pytest.mark.parametrize(
    ("values", "owner", "alert"),
    [
        ("reservations.timeout=29m", "berth", STUCK),
        ("reservations.timeout=0.5h1m", "berth", ""),
        ("reservations.enabled=false", "berth", STUCK),
        ("volcano.enabled=true", "volcano", STUCK),
        ("schedulerName=a.b", "a.b", STUCK),
        ("schedulerName=a.b", "a-b", ""),
        (f"schedulerName={'x' * 55}", "x" * 55, STUCK),
    ],
    ids=range(7),
)
def test_a_stuck_reservation_is_judged_by_the_values(helm: Helm, tmp_path: Path, values: str, owner: str, alert: str):
    rules = one(helm.render(f"--set=prometheusRule.enabled=true,{values}"), "PrometheusRule")["spec"]
    result = evaluate(rules, Case(alert, {taint(owner): "1+0x40"}), tmp_path)
    assert result.returncode == 0, result.stdout


def test_the_alert_for_a_stuck_reservation_prints_the_line_of_the_manual(rules: Object, tmp_path: Path):
    (rule,) = (rule for group in rules["groups"] for rule in group["rules"] if rule.get("alert") == STUCK)
    first_line = rule["annotations"]["description"].splitlines()[0].replace("{{ $labels.node }}", "n")
    expected = {
        "exp_labels": {"node": "n", "value": reservation("berth")["value"], "severity": "critical"},
        "exp_annotations": rule["annotations"] | {"description": f"{first_line}\n{printed_line()}"},
    }
    check = {"eval_time": "40m", "alertname": STUCK, "exp_alerts": [expected]}
    result = evaluate(rules, CASES["stuck reservation"], tmp_path, check)
    assert result.returncode == 0, result.stdout
