"""The catalog of actions, plugins and arguments."""

import pytest

from scheduler.config.volcano import catalog
from scheduler.config.volcano.types import Arguments


def test_binpack_has_a_weight_for_each_listed_resource():
    types = catalog.argument_types("binpack", Arguments({"binpack.resources": "a.io/gpu, b.io/x,"}))
    assert types.keys() - catalog.PLUGINS["binpack"] == {"binpack.resources.a.io/gpu", "binpack.resources.b.io/x"}


@pytest.mark.parametrize(
    ("plugin", "key", "good", "bad"),
    [
        ("nodeorder", "leastrequested.weight", [0, -1], [True, 1.0, "1", 2**63, None]),
        ("binpack", "binpack.cpu", [0], [-1]),
        ("overcommit", "overcommit-factor", [1, 1.5], [0.5, "2", float("nan"), 10**400]),
        ("sla", "sla-waiting-time", ["1h2m"], ["1d", "0", "-1s", 60]),
        ("nodegroup", "strict", [False, "false"], [0, "off", []]),
    ],
)
def test_accepted_values(plugin, key, good, bad):
    assert list(filter(catalog.PLUGINS[plugin][key].accepts, good + bad)) == good
