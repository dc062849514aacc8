"""After `make run KUBECONFIG=FILE`, the commands reach that scheduler with the same file."""

import json
import os
import signal
import subprocess
import sys
from contextlib import contextmanager, suppress
from urllib.request import ProxyHandler, build_opener

import pytest

from e2e.berth import ROOT, get, placements, pod
from e2e.controlplane import wait_until
from e2e.controlplane.process import free_port
from e2e.test_explain import LEASE, allow, impersonating, person, run


@contextmanager
def running(*command):
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, start_new_session=True) as process:
        try:
            yield process
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


@pytest.mark.parametrize("credential", ["certificate", "impersonating token"])
def test_pending_explain_and_page(control_plane, emptied, nodes, credential, request, tmp_path, monkeypatch):
    api, port = control_plane.api, free_port()
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    if credential == "certificate":
        subject, kubeconfig = person("operator"), control_plane.kubeconfig("operator")
    else:
        metadata = {"name": "operator-robot", "namespace": emptied}
        api.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})
        # The account has no other permission, so every request and review must carry all groups.
        rule = {"apiGroups": [""], "resources": ["users", "groups"], "verbs": ["impersonate"]}
        allow(control_plane, {"kind": "ServiceAccount", **metadata}, rule, everywhere=True)
        subject = {**person("operators"), "kind": "Group"}
        account = control_plane.kubeconfig_for_service_account(emptied, "operator-robot")
        kubeconfig = impersonating(account, tmp_path / "config", {"as": "ann", "as-groups": ["a", "operators", "z"]})
    for rule in ({"apiGroups": ["*"], "resources": ["*"]}, {"nonResourceURLs": ["*"]}):
        allow(control_plane, subject, {**rule, "verbs": ["*"]}, everywhere=True)
    api.create(pod("big", emptied, cpu="900"))
    api.create(pod("web", emptied))

    # --old-file keeps make from reinstalling the environment that the tests run in.
    with running("make", "--old-file=.venv/.run", "run", f"KUBECONFIG={kubeconfig}", f"PORT={port}"):
        wait_until("web to be bound", lambda: placements(control_plane, emptied).get("web"), timeout=90)
        request.addfinalizer(lambda: api.delete(LEASE))
        flag = f"--scheduler-port={port}"
        pending = run(kubeconfig, "pending", "-A", flag)
        assert f"{emptied}/big" in pending.stdout, pending.stderr
        explained = run(kubeconfig, "explain", "pod", f"{emptied}/web", "-o", "json", flag)
        assert json.loads(explained.stdout)["source"] == "recorded", explained.stderr
        arguments = ("page", "--no-browser", f"--kubeconfig={kubeconfig}", flag)
        with running(sys.executable, "-m", "scheduler", *arguments) as page:
            root = page.stdout.readline().rpartition("/")[0]
            with build_opener(ProxyHandler({})).open(f"{root}/explain/v1/overview", timeout=30) as response:
                assert json.load(response)["leader"]
        assert get(port, "/explain/v1/overview")[0] == 403
