"""Suggested commands address the cluster that was explained."""

from argparse import Namespace

import pytest

from scheduler.cli.suggested_commands import for_selected_cluster
from scheduler.explain.views import Help, WhyNot


@pytest.mark.parametrize(
    ("kubeconfig", "context", "flags"),
    [("", "", ""), ("", "prod", "--context=prod "), ("my file", "a", "'--kubeconfig=my file' --context=a ")],
)
def test_cluster_flags_are_repeated(kubeconfig, context, flags):
    view = WhyNot(sentence="", helps=(Help(kind="", sentence="", opens=1, commands=("kubectl uncordon a",)),))
    shown = for_selected_cluster(view, Namespace(kubeconfig=kubeconfig, context=context))
    assert shown.helps[0].commands == (f"kubectl {flags}uncordon a",)
