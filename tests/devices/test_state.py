"""The lifetime and the cost of the device indexes."""

import gc
import subprocess
import sys
import weakref

from scheduler.devices.state import devices_of
from tests.fakes.devices import cluster_with


def test_the_indexes_are_shared_and_end_with_their_state():
    cluster = cluster_with()
    devices = weakref.ref(devices_of(cluster))
    assert devices() is devices_of(cluster)
    del cluster
    gc.collect()
    gc.collect()
    assert devices() is None


def test_the_plugin_does_not_import_the_cel_library():
    code = "import sys, scheduler.plugins.dynamic_resources; print('cel_expr_python' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout == "False\n"
