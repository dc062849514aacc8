"""Controllers derive the same names from pseudonyms as the snapshot has."""

from __future__ import annotations

from scheduler.simulate.snapshot.derived_names import link_derived_names
from scheduler.simulate.snapshot.pseudonyms import Collected


def test_retained_claims_and_replica_sets_follow_their_owners() -> None:
    names = Collected()
    real = {
        "statefulset": "my-db",
        "claimtemplate": "wal-log",
        "claim": "wal-log-my-db-7",
        "hash": "5d4f",
        "replicaset": "my-web-5d4f",
        "pod": "other-7",
    }
    for kind, name in real.items():
        names.name(kind, name)
    link_derived_names(names)
    written = [names.pseudonyms().name(kind, real[kind]) for kind in ("claim", "replicaset", "pod")]
    assert written == ["claimtemplate-1-statefulset-1-7", "deployment-1-hash1", "pod-2"]
