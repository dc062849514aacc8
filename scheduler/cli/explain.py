"""`berth explain`: shows why a pod was placed on its node, or why it is pending and what would help."""

from __future__ import annotations

import sys
import time
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from scheduler.api.type_names import NAMES, NODE, POD, POD_GROUP, ObjectType, find_type
from scheduler.cli import groups, local_profile, remote
from scheduler.cli.errors import FAILED, OK, complain, note, warn
from scheduler.cli.parsers import add_command
from scheduler.escaping import escape_message

if TYPE_CHECKING:
    import argparse
    from collections.abc import Sequence

    from scheduler.cli.parsers import SubParsers
    from scheduler.client.auth import Connection
    from scheduler.explain.explanation import PodExplanation
    from scheduler.explain.views import Decision, Evaluation, NodeComparison, PodView
    from scheduler.remote.api_client import DecisionsClient

_TYPES: Final = f"{', '.join(NAMES)}, or another custom resource that owns pods"
_EPILOG: Final = """\
examples:
  berth explain pod web-1 -n shop                compare its node with the runner-up
  berth explain pod web-1 -n shop --node c2      ... and with c2
  berth explain pod big -n shop                  why is it pending, and what would help
  berth explain pod big -n shop --fresh          show only a fresh evaluation
  berth explain pod web-1 --attempt 4711 -o json one recorded attempt in full
  berth explain pod web-1 --from-cluster         evaluate locally, without a running scheduler
  berth explain deploy/web -n shop               a workload's pending pod, or else its newest
  berth explain jobset/train -n ml               the same for any custom resource that owns pods
  berth explain podgroup train -n ml             why a Volcano gang waits, and what would admit it
  berth explain pg train -f jobs/                the same from files, without a cluster
  berth explain node c2                          the pods on a node
  kubectl berth explain pod web-1 -n shop        the same as a kubectl plugin

For a scheduled pod, shows the attempt that placed it. For a pending pod, shows the recorded attempt and a fresh
evaluation; each suggestion is verified before it is printed. If no Berth scheduler is found, the command says so and
evaluates the pod locally, with the same code, from the objects you can read.

Exit status: 0 on success, 1 on failure (not found, unreachable or forbidden), 2 for invalid flags.
"""


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    from scheduler.cli.remote import PERMISSIONS, add_flags

    parser = add_command(
        subparsers,
        "explain",
        help="explain a pod's placement, or why it is pending and what would help",
        description="Ask the running scheduler what it decided, and why.",
        epilog=_EPILOG + "\n" + PERMISSIONS,
    )
    kind = parser.add_argument("kind", metavar="TYPE[/NAME]", help=f"what to explain: {_TYPES}")
    vars(kind)["completer"] = lambda **_: NAMES
    # With nargs="?", argparse would reject `explain pod -n shop NAME`.
    name = parser.add_argument("name", metavar="NAME", help="object name or NAMESPACE/NAME; omit it after TYPE/NAME")
    name.required = False
    parser.add_argument("-n", "--namespace", default="", metavar="NAME", help="namespace (default: from the context)")
    parser.add_argument(
        "-o", "--output", default="table", choices=("table", "json", "yaml"), help="table (default), json or yaml"
    )
    parser.add_argument(
        "--node", action="append", default=[], metavar="NAME", help="compare with this node, too (may be repeated)"
    )
    parser.add_argument("--attempt", type=int, default=None, metavar="ID", help="explain this recorded attempt")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--recorded", action="store_true", help="show only the recorded attempt")
    which.add_argument("--fresh", action="store_true", help="show only a fresh evaluation")
    which.add_argument("--from-cluster", action="store_true", help="evaluate locally from the cluster's objects")
    local_profile.add_flags(parser)
    groups.add_local_flags(parser)
    add_flags(parser)


def main(namespace: argparse.Namespace) -> int:
    """Run the command and return its exit status."""
    word, slash, name = namespace.kind.partition("/")
    kind = find_type(word)
    name = name if slash else namespace.name or ""
    if (slash and namespace.name) or name.count("/") > 1 or not all(name.split("/")):
        return complain(f"name one object: explain {word} NAME, or explain {word}/NAME")
    namespace.kind, namespace.name = kind.singular if kind else word, name
    if problem := _flag_conflict(namespace):
        return complain(problem)
    if kind == NODE:
        return groups.run(_explain_node(namespace))
    return groups.run(groups.explain_group(namespace) if kind == POD_GROUP else _explain_pod(namespace, kind))


def _flag_conflict(namespace: argparse.Namespace) -> str:
    if namespace.kind == "node" and (namespace.node or namespace.attempt is not None or namespace.from_cluster):
        return "--node, --attempt and --from-cluster apply only to explain pod"
    if namespace.attempt is not None and (namespace.fresh or namespace.from_cluster):
        return "--attempt selects a recorded attempt: omit --fresh and --from-cluster"
    if namespace.kind == "podgroup":
        pod_flags = namespace.node or namespace.attempt is not None or namespace.recorded
        return "--node, --attempt and --recorded apply only to explain pod" if pod_flags else ""
    if namespace.filename:
        return "--filename applies only to explain podgroup: for pods, use berth simulate -f PATH -o wide"
    if namespace.volcano_conf and not namespace.from_cluster:
        return "--volcano-conf applies only to explain podgroup, and to explain pod --from-cluster"
    return ""


async def _explain_node(namespace: argparse.Namespace) -> int:
    from scheduler.cli.remote import asking, connection_of
    from scheduler.cli.structured import as_json, as_yaml
    from scheduler.explain.text.grid import show
    from scheduler.explain.text.nodes import node_parts

    async with asking(namespace, await connection_of(namespace)) as scheduler:
        node = await scheduler.node(namespace.name)
        if namespace.output != "table":
            sys.stdout.write(as_json(node) if namespace.output == "json" else as_yaml(node))
        else:
            show(sys.stdout, node_parts(node, await scheduler.nodes()))
    return OK


async def _explain_pod(namespace: argparse.Namespace, kind: ObjectType | None) -> int:
    """Explain a pod, or one of a workload's pods. Without `kind`, the type is looked up in the cluster."""
    from scheduler.cli.remote import asking, connection_of
    from scheduler.remote.custom_workloads import UnknownTypeError
    from scheduler.remote.leader import NoSchedulerError

    connection = await connection_of(namespace)
    pod_namespace, name = remote.namespace_and_name(namespace, connection)
    if kind != POD:
        try:
            name, summary = await _choose_pod(connection, kind or namespace.kind, pod_namespace, name)
        except UnknownTypeError as exc:
            return complain(f"cannot explain type {namespace.kind!r}: {exc}; berth explain --help lists the types")
        note(f"{summary}. Explaining pod/{name}.")
    if namespace.from_cluster:
        return _print(namespace, await _evaluate_locally(namespace, pod_namespace, name))
    try:
        async with asking(namespace, connection) as scheduler:
            explanation = await _query_scheduler(scheduler, namespace, pod_namespace, name)
    except NoSchedulerError as exc:
        if namespace.recorded or namespace.attempt is not None:
            raise
        print(f"{escape_message(str(exc))}\n{groups.LOCAL_NOTICE}", file=sys.stderr)
        explanation = await _evaluate_locally(namespace, pod_namespace, name)
    return _print(namespace, explanation)


async def _choose_pod(connection: Connection, kind: ObjectType | str, namespace: str, name: str) -> tuple[str, str]:
    from scheduler.client.transport.session import Session
    from scheduler.remote.custom_workloads import find_resource
    from scheduler.remote.workloads import choose_custom_pod, choose_pod

    async with Session(connection, qps=0) as session:
        if isinstance(kind, str):
            return await choose_custom_pod(session, await find_resource(session, kind), namespace, name)
        return await choose_pod(session, kind, namespace, name)


async def _query_scheduler(
    scheduler: DecisionsClient, namespace: argparse.Namespace, pod_namespace: str, name: str
) -> PodExplanation:
    """Build a pod's explanation from the running scheduler's responses."""
    from scheduler.explain.explanation import explain
    from scheduler.remote.leader import ReachError

    pod = await scheduler.pod(pod_namespace, name)
    if pod is None:
        raise ReachError(f"the scheduler knows no pod {pod_namespace}/{name}: set its namespace with -n NAMESPACE")
    decision = await _recorded_decision(scheduler, namespace, pod)
    evaluation = await _fresh_evaluation(scheduler, namespace, pod, decision, pod_namespace, name)
    now = evaluation.time if evaluation is not None else await _now(scheduler)
    compared = await _fetch_comparisons(scheduler, decision, namespace.node)
    return explain(pod, time=now, decision=decision, evaluation=evaluation, asked=namespace.node, compared=compared)


async def _now(scheduler: DecisionsClient) -> str:
    """Return the scheduler's time, or this machine's if the caller may not read the overview."""
    from scheduler.api.times import format_time
    from scheduler.remote.api_client import ForbiddenError

    with suppress(ForbiddenError):
        return (await scheduler.overview()).time
    return format_time(time.time())


async def _fetch_comparisons(
    scheduler: DecisionsClient, decision: Decision | None, asked: Sequence[str]
) -> list[NodeComparison]:
    """Fetch the scheduler's comparisons of the recorded node with the runner-up and the requested nodes."""
    from scheduler.remote.api_client import ForbiddenError

    if decision is None or not decision.summary.node or not decision.summary.id:
        return []
    found = []
    with suppress(ForbiddenError):  # the explanation then compares the recorded scores
        found = [await scheduler.comparison(decision.summary.id, other) for other in dict.fromkeys(["", *asked])]
    known = {one.other: one for one in found if one is not None}
    return list(known.values())


async def _recorded_decision(
    scheduler: DecisionsClient, namespace: argparse.Namespace, pod: PodView
) -> Decision | None:
    if namespace.attempt is not None and (pod.latest is None or pod.latest.summary.id != namespace.attempt):
        decision = await scheduler.decision(namespace.attempt)
        if decision.summary.pod != pod.pod:
            warn(f"attempt {namespace.attempt} belongs to pod {decision.summary.pod}, not to {pod.pod}")
        return decision
    return None if namespace.fresh else pod.latest


async def _fresh_evaluation(
    scheduler: DecisionsClient,
    namespace: argparse.Namespace,
    pod: PodView,
    decision: Decision | None,
    pod_namespace: str,
    name: str,
) -> Evaluation | None:
    """Fetch a fresh evaluation if it adds information: the pod is pending, or no recorded attempt is shown."""
    if namespace.recorded or namespace.attempt is not None:
        return None
    if decision is not None and (pod.state != "Pending" or pod.yields_to):
        return None
    return await scheduler.evaluation(pod_namespace, name)


async def _evaluate_locally(namespace: argparse.Namespace, pod_namespace: str, name: str) -> PodExplanation:
    """Evaluate the pod in this process, from the cluster's objects."""
    from scheduler.api.objects import Pod
    from scheduler.simulate.inputs.live import read_cluster
    from scheduler.simulate.local_explain import evaluate_here

    live = await read_cluster(namespace.kubeconfig, namespace.context)
    if live.version.warning:
        warn(live.version.warning)
    pods = (one for one in live.objects if isinstance(one, Pod) and one.metadata.name == name)
    if any(
        (pod.metadata.namespace, pod.spec.scheduler_name) == (pod_namespace, namespace.volcano_scheduler_name)
        for pod in pods
    ):
        return (await groups.load(namespace)).pod(pod_namespace, name)
    for text in live.notes:
        note(text)
    return evaluate_here(live.objects, pod_namespace, name, asked=namespace.node)


def _print(namespace: argparse.Namespace, explanation: PodExplanation) -> int:
    from scheduler.explain.explanation import story

    groups.print_view(namespace, explanation, lambda view: story(view, asked=namespace.node))
    known = explanation.decision is not None or explanation.evaluation is not None
    return OK if known or explanation.pod.placement else FAILED
