"""Flags and help text of `berth simulate`."""

from __future__ import annotations

import argparse
from typing import TYPE_CHECKING, Any, Final

from scheduler.cli.gates import add_gate_flags
from scheduler.cli.parsers import add_command, whole
from scheduler.cli.simulate.output import OUTPUTS

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cli.parsers import SubParsers

VOLCANO_NAME: Final = "volcano"
_EPILOG: Final = """\
examples:
  berth simulate -f cluster.yaml -f workloads.yaml      where would these pods go?
  berth simulate -f cluster.yaml -f app.yaml -o wide    ... and with which scores?
  berth simulate -f cluster/ --config scheduler.yaml    under another configuration
  kubectl get nodes,pods,services -A -o yaml | berth simulate -f -
  berth simulate --from-cluster -f new-app.yaml         a new app on the live cluster (read-only)
  berth simulate -f jobs/ --volcano-conf scheduler.conf gangs and queues, as in Volcano
  berth simulate --jsonl < cases.jsonl                  single decisions, one case per line

  berth simulate --from-cluster --snapshot c.tar.zst --anonymize    save a snapshot ...
  berth simulate -f c.tar.zst -f new-app.yaml                       ... and simulate on it

what if:
  berth simulate --from-cluster --drain node-3                      where would its pods go?
  berth simulate -f cluster.yaml --add-nodes 2=node-1 --scale deployment/web=20
  berth simulate -f cluster.yaml --without-node 'spot-*' --fail-on new-pending
  berth simulate -f cluster.yaml --fill web.yaml --at-least 20                      how many more would fit?
  berth simulate -f nodes.yaml --replay jobs.csv --config a.yaml --config b.yaml    which packs better over time?

  berth simulate -f c.tar.zst --reschedule --config old.yaml --config new.yaml      which pods would land elsewhere?
  berth simulate -f c.tar.zst --reschedule --set percentageOfNodesToScore=100 --compare

A KubeSchedulerConfiguration among the inputs (or --config) is the configuration, and pods of its profiles are
scheduled. Without one, the default profile takes every pending pod whatever its schedulerName. An object of a
file replaces one with the same name in an earlier file or in the cluster. Admission and workload controllers
are simulated, as after `kubectl apply`.

Exit status: 0 if the input is valid, even if pods stay pending; 1 if a --fail-on, --expect, --at-least or
--self-check fails; 2 if the input is invalid, in which case nothing is scheduled.
"""


class _Change(argparse.Action):
    """Records a what-if flag in one shared list, so that changes are applied in command-line order."""

    def __call__(
        self,
        parser: argparse.ArgumentParser,  # noqa: ARG002 (argparse's signature)
        namespace: argparse.Namespace,
        values: str | Sequence[Any] | None,
        option_string: str | None = None,
    ) -> None:
        """Append (flag, value) to `namespace.changes`."""
        namespace.changes = [*namespace.changes, (option_string, values)]


def add_flags(subparsers: SubParsers) -> None:
    """Add the `simulate` subcommand and its flags."""
    parser = add_command(
        subparsers,
        "simulate",
        help="simulate scheduling of manifests or a live cluster (read-only)",
        description="Schedule the input's pending pods in memory, with the same code as `berth run`.",
        epilog=_EPILOG,
    )
    parser.set_defaults(changes=[])
    _add_input(parser.add_argument_group("input"))
    _add_configuration(parser.add_argument_group("configuration"))
    _add_snapshot(parser.add_argument_group("snapshots"))
    _add_changes(parser.add_argument_group("what-if changes (may be repeated; applied in order)"))
    _add_filling(parser.add_argument_group("capacity estimation"))
    parser.add_argument_group("replay").add_argument(
        "--replay",
        default="",
        metavar="FILE",
        help="run a workload with arrivals and durations (CSV, or pod manifests with times) and report allocation, "
        "stranded capacity and waiting times; pass any number of --config to compare them",
    )
    _add_plans(parser.add_argument_group("plans (they evict nothing)"))
    _add_output(parser.add_argument_group("output"))


def _add_input(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "-f",
        "--filename",
        action="append",
        default=[],
        metavar="FILE",
        help="a YAML or JSON file, a directory, an archive, a snapshot, or - for standard input (may be repeated)",
    )
    group.add_argument("-R", "--recursive", action="store_true", help="also read the subdirectories of each -f")
    group.add_argument(
        "-n",
        "--namespace",
        default="",
        metavar="NAME",
        help="the namespace of objects and --scale targets that name none (default: the context's, or default)",
    )
    group.add_argument("--from-cluster", action="store_true", help="start from the objects of the kubeconfig's cluster")
    group.add_argument("--kubeconfig", default="", metavar="FILE", help="for --from-cluster (default: $KUBECONFIG)")
    group.add_argument("--context", default="", metavar="NAME", help="kubeconfig context, for --from-cluster")
    group.add_argument(
        "--jsonl", action="store_true", help="JSON Lines mode: read cases from standard input, write decisions"
    )


def _add_snapshot(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--snapshot",
        default="",
        metavar="FILE.tar.zst",
        help="save the fields that scheduling reads, for later use with -f, instead of scheduling",
    )
    group.add_argument(
        "--anonymize",
        action="store_true",
        help="replace names, label values and images in the snapshot with pseudonyms",
    )
    group.add_argument(
        "--keep-annotation",
        dest="keep_annotations",
        action="append",
        default=[],
        metavar="GLOB",
        help="save the annotations with these keys, for out-of-tree plugins (may be repeated)",
    )
    group.add_argument(
        "--pseudonyms",
        default="",
        metavar="FILE.json",
        help="write the name-to-pseudonym mapping; keep it private",
    )


def _add_configuration(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--config",
        dest="configs",
        action="append",
        default=[],
        metavar="FILE",
        help="a KubeSchedulerConfiguration; pass two to compare them",
    )
    group.add_argument(
        "--volcano-conf",
        dest="volcano_confs",
        action="append",
        default=[],
        metavar="FILE",
        help="a Volcano scheduler.conf or its ConfigMap, for PodGroups, Queues and Jobs; "
        "the word default selects that of Volcano's chart; pass two to compare them",
    )
    group.add_argument(
        "--volcano-scheduler-name",
        default=VOLCANO_NAME,
        metavar="NAME",
        help="the schedulerName of the pods that --volcano-conf applies to (default %(default)s)",
    )
    group.add_argument(
        "--set",
        dest="settings",
        action="append",
        default=[],
        metavar="PATH=VALUE",
        help="set a field of the configuration, as in profiles[0].plugins.multiPoint.enabled[NodeAffinity].weight=5",
    )
    add_gate_flags(group, default="that of the cluster or snapshot, else 1.37")
    group.add_argument("--seed", type=int, default=0, metavar="N", help="tie-breaking seed (default 0)")
    group.add_argument(
        "--self-check", action="store_true", help="compare each decision with one made from scratch; slow"
    )


def _add_changes(group: argparse._ArgumentGroup) -> None:
    for flag, metavar, text in (
        (
            "--add-nodes",
            "N=NODE",
            "add N copies of NODE, with its DaemonSet and static pods; "
            "append ,LABEL=VALUE or ,allocatable.cpu=8 to vary it",
        ),
        ("--without-node", "NODE", "remove a node (name or glob); controllers recreate its pods"),
        ("--drain", "NODE", "cordon a node and evict its pods as kubectl drain --force does"),
        ("--cordon", "NODE", "mark a node unschedulable"),
        ("--uncordon", "NODE", "mark a node schedulable"),
        ("--remove-taint", "NODES:KEY[:EFFECT]", "remove a taint; NODES is a name, a glob or a label selector"),
        (
            "--scale",
            "KIND/[NAMESPACE/]NAME=N",
            "scale a Deployment, Job, RayCluster or other workload to N replicas; NAME:ROLE selects one of its roles",
        ),
    ):
        group.add_argument(flag, action=_Change, metavar=metavar, default=argparse.SUPPRESS, help=text)
    group.add_argument(
        "--reschedule",
        action=_Change,
        nargs="?",
        const="*",
        metavar="NAMESPACE/POD",
        default=argparse.SUPPRESS,
        help="reschedule running pods (all, or those that match a glob)",
    )

    group.add_argument(
        "--compare", action="store_true", help="compare with the unchanged input: which pods move, and why"
    )


def _add_filling(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--fill",
        default="",
        metavar="POD.yaml",
        help="report how many copies of this pod, workload's pod, gang or operator's object fit, and what limits them",
    )
    group.add_argument(
        "--fill-limit",
        type=whole(least=1),
        default=None,
        metavar="N",
        help="stop at N copies (default: none if they can be counted, 10,000 pods if each must be scheduled)",
    )
    group.add_argument(
        "--at-least", type=whole(least=1), default=None, metavar="N", help="exit with 1 if fewer than N copies fit"
    )


def _add_plans(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--consolidate", action="store_true", help="plan which nodes can be emptied, and print the kubectl commands"
    )
    group.add_argument(
        "--make-room",
        default="",
        metavar="FILE",
        help="plan the fewest moves after which this pod, workload or gang fits; "
        "pod/NAMESPACE/NAME or podgroup/NAMESPACE/NAME names a pending one",
    )
    group.add_argument(
        "--may-move",
        action="append",
        default=[],
        choices=("jobs", "local-storage"),
        help="let a plan move the pods of Jobs, or pods that lose local data (may be repeated)",
    )


def _add_output(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "-o",
        "--output",
        default="table",
        choices=tuple(OUTPUTS),
        help="table (default), wide (with scores and reasons), json or yaml (all data), compact-json (without "
        "per-node scores and reasons), html (web UI in one file)",
    )
    group.add_argument(
        "--max-reruns",
        type=whole(least=0),
        default=None,
        metavar="N",
        help="verify suggestions in at most N further simulations "
        "(default: hundreds for a small input, none for a huge one)",
    )
    group.add_argument(
        "--fail-on",
        action="append",
        default=[],
        choices=("pending", "new-pending", "preemption", "moved", "not-simulated"),
        help="exit with 1 on: pending (a pod does not run in the end, or a rollout or drain fails), new-pending "
        "(the same, unless it was so before the change), preemption, moved (in a comparison) or not-simulated "
        "(may be repeated)",
    )
    group.add_argument(
        "--expect",
        default="",
        metavar="FILE.json",
        help="exit with 1 if placements differ from this earlier -o json or -o compact-json output",
    )
