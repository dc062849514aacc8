"""Each copy of a described object is new, and has its own name."""

from __future__ import annotations

from itertools import islice

import pytest

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.object_copies import ObjectCopies
from scheduler.simulate.world import World
from tests.simulate.kinds.samples import groups, read, sample, stored

JOBSET_NAME = "jobset.sigs.k8s.io/jobset-name"


def copies_of(document, *cluster, **options):
    inventory = read([document]).custom
    return ObjectCopies(next(iter(inventory.objects.values())), inventory, read(list(cluster), **options))


def names_of(copies, count):
    return [{pod.metadata.labels[JOBSET_NAME] for pod in pods} for pods in islice(copies.create(World(())), count)]


def test_copies_avoid_the_names_in_the_cluster():
    existing = sample("JobSet") | {"metadata": {"name": "x-copy-2"}}
    assert names_of(copies_of(sample("JobSet"), existing), 2) == [{"x-copy-1"}, {"x-copy-3"}]


def test_a_long_name_does_not_grow():
    assert names_of(copies_of(sample("JobSet") | {"metadata": {"name": "n" * 50}}), 1) == [{"n" * 43 + "-copy-1"}]


@pytest.mark.parametrize(
    ("document", "pods"),
    [
        (sample("JobSet", suspend=True), 5),
        (sample("MPIJob", runPolicy={"suspend": True}), 3),
        (stored(sample("JobSet"), conditions=[{"type": "Completed", "status": "True"}]), 5),
    ],
)
def test_suspended_and_finished_objects_run_as_copies(document, pods):
    copies = copies_of(document)
    assert (copies.pods, len(next(copies.create(World(())))), copies.findings) == (pods, pods, [])


def test_each_copy_has_its_own_pod_group():
    world = World(())
    list(islice(copies_of(sample("PyTorchJob", runPolicy={"schedulingPolicy": {}})).create(world), 2))
    assert {name: each["spec"]["minMember"] for name, each in groups(world).items()} == {"x-copy-1": 3, "x-copy-2": 3}


def test_reports_a_pod_group_that_nothing_reads():
    (finding,) = copies_of(sample("PyTorchJob", runPolicy={"schedulingPolicy": {"queue": "q"}}), kinds=[]).findings
    assert finding.message.endswith("is not simulated; add --volcano-conf")


@pytest.mark.parametrize(("kind", "reason"), [("TrainJob", "lacks its ClusterTrainingRuntime x"), ("CronJob", "")])
def test_an_object_without_pods_is_an_error(kind, reason):
    with pytest.raises(ManifestError, match=f"default/x has no pods to copy: .*{reason}"):
        copies_of(sample(kind))
