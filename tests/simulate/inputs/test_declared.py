import json

import pytest

from scheduler import sdk
from scheduler.simulate.inputs.manifests import read_manifests
from tests.fakes.kinds import GROUPS, NODE, NeedsGroup, group, pod


def decide(*objects):
    return sdk.simulate([NODE, pod("p"), *objects], plugins={"NeedsGroup": NeedsGroup}, self_check=True)["ns/p"]


def test_only_the_declared_group_is_read():
    assert decide(group()).node == "n"
    assert "no group" in decide(group("many", "b.example/v1")).message


@pytest.mark.parametrize(
    ("objects", "message"),
    [
        ([group("many")], r"manifests\[2\]: PodGroup ns/g is invalid: size"),
        ([group(1, "a.example/v2")], "plugins read v1"),
        ([group(), group()], "PodGroup ns/g is defined twice"),
        ([group(name="")], "needs a name"),
    ],
)
def test_invalid_input_is_reported(objects, message):
    with pytest.raises(sdk.ManifestError, match=message):
        decide(*objects)


def test_files_replace_live_objects_and_earlier_files(tmp_path):
    for size in (2, 3):
        (tmp_path / str(size)).write_text(json.dumps(group(size)))
    manifests = read_manifests([str(tmp_path / "2"), str(tmp_path / "3")])
    manifests.declare([GROUPS], [GROUPS.stored(group(1))])
    assert [GROUPS.read(item).size for item in manifests.objects] == [3]
    assert not manifests.skipped
