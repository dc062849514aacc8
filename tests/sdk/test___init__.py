"""The names that `scheduler.sdk` exports."""

import subprocess
import sys

import pytest

from scheduler import sdk


def test_every_exported_name_exists():
    assert [name for name in sdk.__all__ if not hasattr(sdk, name)] == []


def test_an_unknown_name_is_an_attribute_error():
    with pytest.raises(AttributeError, match="has no attribute 'simulator'"):
        _ = sdk.simulator


@pytest.mark.parametrize(("name", "loaded"), [("Plugin", False), ("simulate", True)])
def test_the_simulator_is_loaded_on_first_use(name, loaded):
    code = f"import sys; from scheduler.sdk import {name}; print('scheduler.simulate.simulation' in sys.modules)"
    assert subprocess.check_output([sys.executable, "-c", code], text=True).strip() == str(loaded)
