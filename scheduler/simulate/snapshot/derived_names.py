"""Finds the names that controllers derive from other names, so that their pseudonyms are derived the same way."""

from __future__ import annotations

from scheduler.simulate.snapshot.pseudonyms import CLAIM, HASH, POD, Collected


def link_derived_names(names: Collected) -> None:
    """Link DEPLOYMENT-HASH, STATEFULSET-ORDINAL and TEMPLATE-STATEFULSET-ORDINAL, even if no such pod exists yet."""
    for name in names.of_kind("replicaset"):
        owner, _, suffix = name.rpartition("-")
        if owner and names.knows(HASH, suffix):
            names.made_of("replicaset", name, ("deployment", owner), ("", "-"), (HASH, suffix))
    for name in names.of_kind(POD):
        _link_pod(names, name)
    for name in names.of_kind(CLAIM):
        for dash in (index for index, char in enumerate(name[:253]) if char == "-"):
            template, pod = name[:dash], name[dash + 1 :]
            if names.knows("claimtemplate", template) and not names.is_derived(CLAIM, name) and _link_pod(names, pod):
                names.made_of(CLAIM, name, ("claimtemplate", template), ("", "-"), (POD, pod))


def _link_pod(names: Collected, name: str) -> bool:
    owner, _, ordinal = name.rpartition("-")
    is_member = ordinal.isdecimal() and names.knows("statefulset", owner)
    if is_member:
        names.made_of(POD, name, ("statefulset", owner), ("", f"-{ordinal}"))
    return is_member
