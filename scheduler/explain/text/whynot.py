"""Renders a `WhyNot` for a terminal: summary, rejected nodes, constraint arithmetic and suggestions."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.topology_labels import HOSTNAME_LABEL
from scheduler.explain.text.grid import Grid, Styled
from scheduler.framework.explain.wording import count

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.explain.text.grid import Part
    from scheduler.explain.views import AffinityArithmetic, GroupHelp, Help, Rejected, SpreadArithmetic, WhyNot

_MAX_NODES = 6
_MAX_DOMAINS = 8


def parts(answer: WhyNot, *, table: bool = True) -> list[Part]:
    """Render the explanation as lines and tables, or as lines only if `table` is false."""
    output: list[Part] = [Styled(_sentence(answer.sentence), "bold")]
    if answer == type(answer)(sentence=answer.sentence):  # The pod fits, and waits at Permit.
        return output
    output += [Styled(_sentence(text)) for text in answer.unmatched]
    if answer.nearest is not None and not answer.sentence.endswith(answer.nearest.sentence):
        output.append(Styled(_sentence(answer.nearest.sentence)))
    output += [Styled(_sentence(item.sentence)) for item in answer.spread]
    output += [Styled(_sentence(term.sentence)) for term in answer.affinity]
    output += [Styled(_sentence(fact)) for fact in answer.facts]
    if table and any(group.words for group in answer.rejected):
        output += [Styled(""), rejections(answer.rejected)]
        for item in answer.spread:
            output += [Styled(""), spread(item), *_more(len(item.domains))]
        for term in answer.affinity:
            if len(term.domains) > 1 and term.topology_key != HOSTNAME_LABEL:
                output += [Styled(""), affinity(term), *_more(len(term.domains))]
    return [*output, Styled(""), *helps(answer)]


def helps(answer: WhyNot) -> list[Part]:
    """Render the suggestions, cheapest first."""
    if not answer.helps:
        tried = count(answer.tried, "change")
        text = f"None of the changes tried would help ({tried})" if answer.tried else "There is nothing to try"
        return [Styled(text, "yellow"), *_not_tried(answer)]
    heading = "Would help" if len(answer.helps) == 1 else "Any one of these would help"
    shown = answer.helps
    if any(one.simulated for one in shown):
        shown = tuple(
            one if one.simulated else replace(one, sentence=f"{one.sentence} (not simulated)") for one in shown
        )
    return [Styled(heading, "bold"), *suggestion_lines(shown), *_not_tried(answer)]


def suggestion_lines(suggestions: Sequence[Help | GroupHelp]) -> list[Part]:
    """Render each suggestion, followed by the commands that apply it."""
    lines: list[Part] = []
    for one in suggestions:
        lines += [Styled(f"  {one.sentence}", "green"), *(Styled(f"    {line}") for line in one.commands)]
    return lines


def _not_tried(result: WhyNot) -> list[Part]:
    return [Styled(f"  ({text})", "dim") for text in result.not_tried]


def rejections(groups: Sequence[Rejected]) -> Grid:
    """Render the rejected nodes by reason."""
    rows = []
    for group in groups:
        more = f", and {len(group.nodes) - _MAX_NODES} more" if len(group.nodes) > _MAX_NODES else ""
        words = group.words or ", ".join(group.reasons)
        rows.append((str(len(group.nodes)), group.plugin, words, ", ".join(group.nodes[:_MAX_NODES]) + more))
    return Grid(("NODES", "REJECTED BY", "REASON", "NAMES"), rows, frozenset((0,)))


def spread(item: SpreadArithmetic) -> Grid:
    """Render the domains of a topology spread constraint, those with the fewest pods first."""
    rows = [
        (
            domain.name,
            str(domain.count),
            str(domain.nodes),
            str(domain.usable),
            f"{domain.count} + {item.self_match} - {item.minimum} = {domain.count + item.self_match - item.minimum}",
            Styled("yes", "green") if domain.fits else Styled(f"no, more than {item.max_skew}", "yellow"),
        )
        for domain in item.domains[:_MAX_DOMAINS]
    ]
    return Grid((item.topology_key, "PODS", "NODES", "USABLE", "SKEW", "FITS"), rows, frozenset((1, 2, 3)))


def affinity(term: AffinityArithmetic) -> Grid:
    """Render the domains that have pods matching a term."""
    rows = [(domain.name, str(domain.count), str(domain.nodes)) for domain in term.domains[:_MAX_DOMAINS]]
    return Grid((term.topology_key, f"PODS WITH {term.selector}", "NODES"), rows, frozenset((1, 2)))


def _more(domains: int) -> list[Part]:
    return [Styled(f"and {domains - _MAX_DOMAINS} more", "dim")] if domains > _MAX_DOMAINS else []


def _sentence(text: str) -> str:
    return text if text.endswith((".", "]")) else f"{text}."
