import pytest
import yaml

from scheduler import sdk
from scheduler.cli.main import main
from scheduler.config.render import to_json
from tests.contrib.trimaran.loads import BALANCING, PACKING, arguments, configured, document

PROMETHEUS = {"type": "Prometheus", "address": "http://127.0.0.1:1"}


def test_defaults():
    packing, balancing = arguments(PACKING), arguments(BALANCING)
    assert (packing.target_utilization, packing.default_requests_multiplier) == (40, "1.5")
    assert packing.default_requests == {"cpu": "1"}
    assert (balancing.safe_variance_margin, balancing.safe_variance_sensitivity) == (1, 1)
    assert packing.metric_provider.type == balancing.metric_provider.type == "KubernetesMetricsServer"


def test_values_below_the_range_become_the_defaults():
    assert arguments(PACKING, targetUtilization=0) == arguments(PACKING)
    assert arguments(BALANCING, safeVarianceMargin=-1, safeVarianceSensitivity=-2) == arguments(BALANCING)
    assert arguments(BALANCING, safeVarianceMargin=0).safe_variance_margin == 0


def test_prometheus_is_verified_only_on_request():
    assert arguments(PACKING, metricProvider=PROMETHEUS).metric_provider.insecure_skip_verify is True
    verified = {**PROMETHEUS, "insecureSkipVerify": False}
    assert arguments(PACKING, metricProvider=verified).metric_provider.insecure_skip_verify is False


def test_the_provider_is_not_checked_beside_a_watcher():
    args = arguments(PACKING, watcherAddress="http://127.0.0.1:1", metricProvider={"type": "SignalFx"})
    assert args.watcher_address.reveal() == "http://127.0.0.1:1"


@pytest.mark.parametrize(
    ("args", "message"),
    [
        ({"metricProvider": {"type": "SignalFx"}}, "does not query SignalFx: run load-watcher"),
        ({"metricProvider": {"type": "Graphite"}}, "must be KubernetesMetricsServer or Prometheus"),
        ({"metricProvider": {**PROMETHEUS, "address": "127.0.0.1:1"}}, "metricProvider.address: Invalid value"),
        ({"watcherAddress": "http://127.0.0.1:port"}, "must be an http:// or https:// URL"),
        ({"watcherAddress": 1}, "an address must be a string"),
        ({"targetUtilization": 101}, "must be at most 100"),
        ({"defaultRequestsMultiplier": "twice"}, "must be a non-negative number"),
        ({"defaultRequestsMultiplier": "-1"}, "must be a non-negative number"),
        ({"defaultRequestsMultiplier": "1e999"}, "must be a non-negative number"),
        ({"defaultRequests": {"cpu": "much"}}, "defaultRequests.cpu: Invalid value"),
        ({"target": 3}, "unknown field"),
    ],
)
def test_invalid_arguments(args, message):
    with pytest.raises(sdk.ConfigError, match=message):
        configured(PACKING, **args)


def test_the_former_scorer_may_be_disabled_as_in_upstreams_examples(tmp_path):
    config = document(PACKING, defaultRequests={"cpu": "2000m"}, defaultRequestsMultiplier="2", targetUtilization=70)
    config["profiles"][0]["plugins"]["score"]["disabled"] = [{"name": "NodeResourcesLeastAllocated"}]
    (file := tmp_path / "config.yaml").write_text(yaml.safe_dump(config))
    assert main(["config", "--config", str(file)]) == 0


def test_credentials_are_not_shown(tmp_path, capsys):
    provider = {"type": "Prometheus", "address": "http://me:hunter2@127.0.0.1:1", "token": "hunter2"}
    config = configured(PACKING, metricProvider=provider)
    (file := tmp_path / "config.yaml").write_text(yaml.safe_dump(document(PACKING, metricProvider=provider)))
    assert main(["config", "--config", str(file)]) == 0
    for text in (repr(config), to_json(config), "".join(capsys.readouterr())):
        assert "hunter2" not in text
        assert "(redacted)" in text
        assert "http://127.0.0.1:1" in text


@pytest.mark.parametrize("field", [{"token": 12345}, {"token": ["12345"]}, {"address": "me:12345@127.0.0.1"}])
def test_errors_do_not_show_credentials(field):
    with pytest.raises(sdk.ConfigError) as error:
        configured(PACKING, metricProvider={**PROMETHEUS, **field})
    assert "12345" not in str(error.value)


def test_a_new_token_is_a_change_of_arguments():
    first, same, other = (arguments(PACKING, metricProvider={**PROMETHEUS, "token": token}) for token in "aab")
    assert first == same != other
