"""Formats simulated decisions as a table, JSON or YAML."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.cli import structured
from scheduler.cli.simulate.decisions_json import compact_texts, json_texts
from scheduler.cli.simulate.findings import preamble
from scheduler.explain.text import table, whynot
from scheduler.explain.text.grid import Grid, Part, Styled, show
from scheduler.explain.views import WhyNot
from scheduler.simulate.decisions import DELETED, GATED, SCHEDULED

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from typing import BinaryIO, TextIO

    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.group_report import GroupReport


def print_json(
    decisions: Sequence[PodDecision],
    stream: BinaryIO,
    changes: Sequence[str] = (),
    volcano: GroupReport | None = None,
    findings: Sequence[Finding] = (),
    *,
    summary: Mapping[str, object] | None = None,
    compact: bool = False,
) -> None:
    """Write the decisions as JSON, ending with a newline. `summary` has the first keys. Empty `changes` are omitted.

    `compact` writes one line per decision, without its per-node details.
    """
    if compact:
        header = _header(summary, changes, volcano, findings)
        stream.writelines(compact_texts({**header, "decisions": list(map(_result, decisions))}))
    else:
        stream.writelines(json_texts(decisions, changes, _value, volcano, findings, summary=summary))


def as_yaml(
    decisions: Sequence[PodDecision],
    changes: Sequence[str] = (),
    volcano: GroupReport | None = None,
    findings: Sequence[Finding] = (),
    *,
    summary: Mapping[str, object] | None = None,
) -> str:
    """Return the document of `print_json` as YAML."""
    header = _header(summary, changes, volcano, findings)
    return structured.as_yaml({**header, "decisions": [_value(decision) for decision in decisions]})


def _header(
    summary: Mapping[str, object] | None,
    changes: Sequence[str],
    volcano: GroupReport | None,
    findings: Sequence[Finding],
) -> dict[str, Any]:
    """Return the keys that precede `decisions`."""
    header = {**(summary or {}), **preamble(changes, findings)}
    if volcano is not None:
        header["volcano"] = msgspec.json.decode(msgspec.json.encode(volcano))
    return header


def print_changes(changes: Sequence[str], stream: TextIO) -> None:
    """Print the what-if changes on one line, if there are any."""
    if changes:
        show(stream, [Styled(f"What if: {'; '.join(changes)}", "bold"), Styled("")])


def print_table(decisions: Sequence[PodDecision], stream: TextIO, *, wide: bool = False) -> None:
    """Print one row per pod, failures last. `wide` adds devices and scores, or rejection reasons and suggestions."""
    decisions = sorted(decisions, key=lambda decision: decision.status not in (SCHEDULED, GATED, DELETED))
    rows = [(d.pod, d.node or "-", d.status, _message(d)) for d in decisions]
    parts: list[Part] = [table.placements(rows)]
    for decision in decisions if wide else ():
        parts.append(Styled(f"\n{decision.pod}: {decision.message}", "bold"))
        if decision.pod_group and decision.why_not is not None:  # The rest is printed once for its group.
            parts += whynot.parts(WhyNot(sentence=decision.why_not.sentence))
            continue
        if decision.devices:
            columns = ("CLAIM", "REQUEST", "DRIVER", "POOL", "DEVICE")
            parts.append(Grid(columns, [msgspec.structs.astuple(device) for device in decision.devices]))
        if decision.record.feasible:
            parts += table.scores(decision.record, chosen=decision.node or "")
        if decision.why_not is not None:
            parts += whynot.parts(decision.why_not)
        elif decision.record.infeasible:
            parts.append(table.rejections(decision.record.infeasible))
    show(stream, parts)


def _message(decision: PodDecision) -> str:
    """Return a row's message: why the pod does not run, and the pods that it preempted."""
    problem = "" if decision.status == SCHEDULED else decision.message
    victims = f"preempted {', '.join(decision.victims)}" if decision.victims else ""
    return f"{problem} ({victims})" if problem and victims else problem or victims


def _value(decision: PodDecision) -> dict[str, Any]:
    """Convert a decision to its output form: the documented fields first, then all details of the record."""
    details = {"feasible": {}, "infeasible": {}, "best": [], **msgspec.to_builtins(decision.record)}
    details.pop("message", None)
    if decision.why_not is not None:
        details["whyNot"] = msgspec.to_builtins(decision.why_not)
    return _result(decision) | details


def _result(decision: PodDecision) -> dict[str, Any]:
    """Return the fields of a decision that every structured format has."""
    return {
        "pod": decision.pod,
        "node": decision.node,
        "status": decision.status,
        "message": decision.message,
        "nominatedNode": decision.nominated_node,
        "victims": list(decision.victims),
        **({"podGroup": decision.pod_group} if decision.pod_group else {}),
        **({"devices": msgspec.to_builtins(list(decision.devices))} if decision.devices else {}),
    }
