"""Old module paths and names resolve to the current objects, with a warning."""

import subprocess
import sys
from importlib import import_module

import pytest

from scheduler.compat.moves import MODULES, NAMES


@pytest.mark.parametrize("old", MODULES)
def test_an_old_path_gives_the_moved_module(old):
    sys.modules.pop(old, None)
    with pytest.warns(DeprecationWarning, match="is deprecated") as caught:
        module = import_module(old)
    assert str(caught[-1].message) == f"{old} is deprecated; use {MODULES[old]}"
    assert module is import_module(MODULES[old])
    assert module.__spec__.name == MODULES[old]


def test_every_old_name_resolves_with_a_warning():
    for path, names in NAMES.items():
        module = import_module(path)
        for old in names.keys() - vars(module).keys():
            owner, _, name = old.rpartition(".")
            with pytest.warns(DeprecationWarning, match=f"{old} is deprecated"):
                getattr(getattr(module, owner) if owner else module, name)
        assert not hasattr(module, "never_existed")


@pytest.mark.parametrize(
    "statement",
    [
        "import scheduler.app.cases; scheduler.app.cases.CaseRunner",
        "from scheduler.app import cases",
        "from scheduler.app.whatif.world import World",
        "from scheduler.app.observing import orders",
        "from scheduler.framework.course import Course",
    ],
)
def test_a_script_sees_the_warning_at_its_own_line(statement):
    done = subprocess.run([sys.executable, "-c", statement], capture_output=True, text=True, check=True)
    assert done.stderr.startswith("<string>:1: DeprecationWarning: scheduler.")
