"""Renders a shadow report for a terminal."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.explain.text.grid import Grid, Styled
from scheduler.shadow.report import Outcome

if TYPE_CHECKING:
    from scheduler.explain.text.grid import Part
    from scheduler.shadow.report import Percentiles, Report

_MEANING: Final = {
    Outcome.AGREED: "the node is among Berth's best, or no node fits for either",
    Outcome.OTHER_ORDER: "agrees once overlapping binds are counted in queue order",
    Outcome.SAMPLED: "agrees within a node sample like the other scheduler's",
    Outcome.DIFFERENT: "none of the above",
}
_STYLES: Final = {Outcome.AGREED: "green", Outcome.DIFFERENT: "yellow"}


def report_parts(report: Report, *, limit: int) -> list[Part]:
    """Render the summary, outcome counts, latencies, differing plugins and the last `limit` differences."""
    parts: list[Part] = [Styled(_sentence(report), "bold")]
    if not report.observed:
        return parts + _notes(report)
    counts = [
        (
            Styled(str(outcome), _STYLES.get(outcome, "")),
            str(count),
            f"{count / report.observed:.2%}",
            _MEANING[outcome],
        )
        for outcome in Outcome
        if (count := report.outcomes.get(str(outcome), 0))
    ]
    parts += [Styled(""), Grid(("OUTCOME", "DECISIONS", "SHARE", "MEANING"), counts, frozenset({1, 2}))]
    times = [
        ("seen waiting until bound", *_times(report.observed_latency)),
        ("Berth's decision, every node scored", *_times(report.decision_time)),
    ]
    parts += [Styled(""), Grid(("MILLISECONDS", "P50", "P90", "P99", "MAX"), times, frozenset({1, 2, 3, 4}))]
    if report.behind:
        rows = [(plugin, str(count)) for plugin, count in report.behind.items()]
        parts += [Styled(""), Grid(("DIFFERING PLUGIN", "DECISIONS"), rows, frozenset({1}))]
    shown = report.differences[-limit:]
    if shown:
        parts.append(Styled(f"\nThe last {'difference' if len(shown) == 1 else f'{len(shown)} differences'}:", "bold"))
        parts += [Styled(f"  {observation}") for observation in shown]
    return parts + _notes(report)


def _notes(report: Report) -> list[Part]:
    parts: list[Part] = []
    if report.version_warning:
        parts.append(Styled(f"\n{report.version_warning}", "yellow"))
    if report.skipped or report.failed:
        notes = f"{report.skipped} pods were bound before they were seen waiting, {report.failed} could not be compared"
        parts.append(Styled(f"\nNot compared: {notes}.", "dim"))
    return parts


def _sentence(report: Report) -> str:
    names = ", ".join(report.schedulers)
    if not report.observed:
        return f"No decision of {names} was seen."
    agreed = report.outcomes.get(str(Outcome.AGREED), 0)
    different = report.outcomes.get(str(Outcome.DIFFERENT), 0)
    return (
        f"{agreed / report.observed:.2%} of {report.observed} decisions of {names} agree exactly "
        f"({report.placed} placed, {report.refused} unschedulable; {different} differ)."
    )


def _times(seconds: Percentiles) -> tuple[str, str, str, str]:
    p50, p90, p99, maximum = (f"{value * 1000:.2f}" for value in (seconds.p50, seconds.p90, seconds.p99, seconds.max))
    return p50, p90, p99, maximum
