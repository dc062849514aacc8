"""`berth explain`: shows why a pod was placed on its node, or why it is pending and what would help."""

from __future__ import annotations

import sys
import time
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from scheduler.api.type_names import NAMES, NODE, POD, POD_GROUP, ObjectType, find_type
from scheduler.cli import groups, local_profile, remote, room_offer
from scheduler.cli.errors import FAILED, OK, complain, note, warn
from scheduler.cli.parsers import add_command

if TYPE_CHECKING:
    import argparse
    from collections.abc import Sequence

    from scheduler.api.objects import Pod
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
  berth explain pod web-1 --config kube.yaml     ... with the configuration of the pod's scheduler
  berth explain deploy/web -n shop               a workload's pending pod, or else its newest
  berth explain jobset/train -n ml               the same for any custom resource that owns pods
  berth explain podgroup train -n ml             why a gang waits, and what would admit it
  berth explain pg train -f jobs/                the same from files, without a cluster
  berth explain node c2                          the pods on a node
  kubectl berth explain pod web-1 -n shop        the same as a kubectl plugin

For a scheduled pod, shows the attempt that placed it. For a pending pod, shows the recorded attempt and a fresh
evaluation; each suggestion is verified before it is printed. For another scheduler's pod, or if Berth cannot be asked,
the command shows the pod's status and evaluates it locally, with the same code, from the objects you can read.

Exit status: 0 on success, 1 on failure (not found, unreachable or forbidden), 2 for invalid flags.
"""


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    parser = add_command(
        subparsers,
        "explain",
        help="explain a pod's placement, or why it is pending and what would help",
        description=(
            "Explain why a pod is on its node, or why a pod or gang is pending and what would help.\n"
            "Only explain node, --recorded and --attempt need a running Berth."
        ),
        epilog=_EPILOG + "\n" + remote.PERMISSIONS,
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
    remote.add_flags(parser)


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
    if kind is not None and kind.kind == POD_GROUP.kind:
        namespace.api_group = kind.group if "." in word else ""
        return groups.run(groups.explain_group(namespace))
    return groups.run(_explain_pod(namespace, kind))


def _flag_conflict(namespace: argparse.Namespace) -> str:
    if namespace.kind == "node" and (namespace.node or namespace.attempt is not None or namespace.from_cluster):
        return "--node, --attempt and --from-cluster apply only to explain pod"
    if local_profile.is_given(namespace) and (
        namespace.kind == "node" or namespace.recorded or namespace.attempt is not None
    ):
        return "--config, --feature-gates and --emulated-version evaluate locally, so no node or record can be shown"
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
    from scheduler.cli.structured import as_json, as_yaml
    from scheduler.explain.text.grid import show
    from scheduler.explain.text.nodes import node_parts

    async with remote.asking(namespace, await remote.connection_of(namespace)) as scheduler:
        node = await scheduler.node(namespace.name)
        if namespace.output != "table":
            sys.stdout.write(as_json(node) if namespace.output == "json" else as_yaml(node))
        else:
            show(sys.stdout, node_parts(node, await scheduler.nodes()))
    return OK


async def _explain_pod(namespace: argparse.Namespace, kind: ObjectType | None) -> int:
    """Explain a pod, or one of a workload's pods. Without `kind`, the type is looked up in the cluster."""
    from scheduler.remote.custom_workloads import UnknownTypeError

    local = local_profile.load(namespace) if _is_local(namespace) else None
    connection = await remote.connection_of(namespace)
    pod_namespace, name = remote.namespace_and_name(namespace, connection)
    if kind != POD:
        try:
            name, summary = await _choose_pod(connection, kind or namespace.kind, pod_namespace, name)
        except UnknownTypeError as exc:
            return complain(f"cannot explain type {namespace.kind!r}: {exc}; berth explain --help lists the types")
        note(f"{summary}. Explaining pod/{name}.")
    if local is not None:
        from scheduler.cli.local_pods import evaluate_pod

        return _print(namespace, await evaluate_pod(namespace, local, pod_namespace, name))
    return _print(namespace, await _best_explanation(namespace, connection, pod_namespace, name))


def _is_local(namespace: argparse.Namespace) -> bool:
    return namespace.from_cluster or local_profile.is_given(namespace)


async def _best_explanation(
    namespace: argparse.Namespace, connection: Connection, pod_namespace: str, name: str
) -> PodExplanation:
    """Ask the scheduler about its own pod. Explain any other pod from what the caller can read. Raises ReachError."""
    from scheduler.remote.leader import ReachError
    from scheduler.remote.pods import get_pod

    answer, problem = None, None
    only_records = namespace.recorded or namespace.attempt is not None
    try:
        async with remote.asking(namespace, connection) as scheduler:
            answer = await _query_scheduler(scheduler, namespace, pod_namespace, name)
    except ReachError as exc:
        if only_records or not remote.may_go_without(namespace, exc):
            raise
        problem = exc
    if answer is not None and (only_records or (not answer.scheduler and answer.pod.state != "Unknown")):
        return answer
    if only_records:
        raise ReachError(f"the scheduler has no record of pod {pod_namespace}/{name}")
    try:
        pod = await get_pod(connection, pod_namespace, name)
    except ReachError as exc:
        if answer is not None:
            return answer
        raise ReachError(f"{problem or f'the scheduler knows no pod {pod_namespace}/{name}'}\n{exc}") from exc
    # The scheduler keeps the record of a pod that has finished or is gone. Another pod may have its name now.
    if answer is not None and not answer.scheduler and (pod is None or pod.metadata.uid == answer.pod.uid):
        return answer
    if pod is None:
        raise ReachError(f"the cluster has no pod {pod_namespace}/{name}: set its namespace with -n NAMESPACE")
    if problem is not None:
        groups.announce_local(problem)
    return await _evaluate_or_report(namespace, pod, answer if answer is not None and answer.scheduler else None)


async def _evaluate_or_report(namespace: argparse.Namespace, pod: Pod, answer: PodExplanation | None) -> PodExplanation:
    """Evaluate a pod locally. If that is impossible, return the scheduler's answer, or else the pod's own status."""
    from scheduler.assembly.errors import ManifestError
    from scheduler.cli.local_pods import evaluate_pod, report_pod

    try:
        return await evaluate_pod(namespace, local_profile.load(namespace), pod.metadata.namespace, pod.metadata.name)
    except ManifestError as exc:
        remote.warn_not_evaluated(exc)
        return answer or report_pod(pod)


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
) -> PodExplanation | None:
    """Build a pod's explanation from the running scheduler's responses. Return None if it does not know the pod."""
    from msgspec.structs import replace

    from scheduler.explain.explanation import explain

    pod = await scheduler.pod(pod_namespace, name)
    if pod is None:
        return None
    decision = await _recorded_decision(scheduler, namespace, pod)
    evaluation = await _fresh_evaluation(scheduler, namespace, pod, decision, pod_namespace, name)
    now = evaluation.time if evaluation is not None else await _now(scheduler)
    compared = await _fetch_comparisons(scheduler, decision, namespace.node)
    answer = explain(pod, time=now, decision=decision, evaluation=evaluation, asked=namespace.node, compared=compared)
    used = evaluation.decision.summary.profile if evaluation is not None else ""
    if used and pod.profile and used != pod.profile:  # another scheduler placed it
        return replace(answer, scheduler=pod.profile, assumed_profile=f"Berth's profile {used}")
    return answer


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


def _print(namespace: argparse.Namespace, explanation: PodExplanation) -> int:
    from scheduler.explain.explanation import story

    groups.print_view(namespace, explanation, lambda view: story(view, asked=namespace.node))
    room_offer.offer_for_pod(namespace, explanation)
    known = explanation.decision is not None or explanation.evaluation is not None or explanation.scheduler
    return OK if known or explanation.pod.placement else FAILED
