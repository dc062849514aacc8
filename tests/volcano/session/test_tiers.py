"""The rules that combine the answers of tiers."""

from typing import Any
from unittest.mock import Mock

import pytest

from scheduler.config.volcano.types import PluginOption, VolcanoConf
from scheduler.volcano.session.plugin import Plugin, Vote
from scheduler.volcano.session.tiers import Hook


class Fixed(Plugin):
    answer: Any


def hook(tiers: list[list[Any]]) -> Hook[Fixed]:
    options = tuple(tuple(PluginOption(f"{i}.{j}") for j in range(len(tier))) for i, tier in enumerate(tiers))
    conf = VolcanoConf((), options)
    plugins = {option.name: Fixed(option, Mock()) for option in conf.plugins}
    for plugin, answer in zip(plugins.values(), (answer for tier in tiers for answer in tier), strict=True):
        plugin.answer = answer
    return Hook(conf, plugins, Fixed)


@pytest.mark.parametrize(
    ("tiers", "rejecter"),
    [
        ([], None),
        ([[Vote.PERMIT], [Vote.REJECT]], None),
        ([[Vote.PERMIT, Vote.REJECT]], "0.1"),
        ([[Vote.ABSTAIN], [Vote.REJECT]], "1.0"),
    ],
)
def test_votes(tiers: list[list[Vote]], rejecter: str | None) -> None:
    hold = hook(tiers).vote("enqueue", lambda plugin: plugin.answer)
    assert (hold.plugin if hold else None) == rejecter


@pytest.mark.parametrize(
    ("tiers", "victims"),
    [([["ab", None, "bc"], ["d"]], "b"), ([["a", "", "a"], ["d"]], "d"), ([["a", "b", "c"]], "c"), ([[None]], "")],
)
def test_victims(tiers: list[list[str | None]], victims: Any) -> None:
    assert list(hook(tiers).victims(lambda plugin: plugin.answer)) == list(victims)
