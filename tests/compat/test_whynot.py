"""Released why-not functions that were split among plugins."""

from __future__ import annotations

from pkgutil import resolve_name

import pytest

from tests.explain.whynot.descriptions import (
    NEW,
    WITH_CLAIM,
    on,
    small,
    surveyed,
)
from tests.plugins.storage import claim, storage_class, uses, volume

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")


def kinds(module, survey):
    return [option[0].kind for option in resolve_name(f"scheduler.explain.whynot.helps.{module}:options")(survey)]


def test_taint_options_include_uncordoning():
    assert kinds("taints", surveyed(NEW, [small("a").unschedulable().taint("x")], [], [])) == [
        "uncordon",
        "tolerate",
        "removeTaint",
    ]


def test_volume_options_include_the_binding_mode():
    objects = [claim("data", "fast"), storage_class("fast", mode="Immediate")]
    assert kinds("volumes", surveyed(WITH_CLAIM, [small("a")], [], objects)) == ["waitForFirstConsumer"]


def test_volume_options_and_phrases_cover_exclusive_claims():
    objects = [claim("data", volume="v", accessModes=["ReadWriteOncePod"]), volume("v")]
    holder = on("a").set("spec.volumes", uses("data"))
    survey = surveyed(WITH_CLAIM, [small("a")], [holder], objects)
    assert kinds("volumes", survey) == ["removePods"]
    ((status, rows),) = survey.rejections.groups()
    (((one, _), _),) = resolve_name("scheduler.explain.whynot.volumes:phrases")(survey, status, rows)
    assert one.startswith("can't take claim data")
