"""The fewest claims to release."""

from tests.builders import node
from tests.explain.whynot.cluster import Cluster
from tests.fakes.devices import allocated, claim, device_class, exactly, gpus, resource_slice, user


def released(holders, count, pods=()):
    """Return the first release for `count` devices on nodes of 8, where each claim holds a range of them."""
    names = sorted({where for where, _ in holders.values()})
    objects = [device_class(), *(resource_slice(name, gpus(8)) for name in names), claim("p", exactly(count=count))]
    for name, (where, indexes) in holders.items():
        objects.append(claim(name, status=allocated(where, *(f"gpu-{index}" for index in indexes), users=(name,))))
    helps = Cluster(list(map(node, names)), pods, objects).why_not(user("p")).helps
    return next((one.change for one in helps if one.kind == "releaseClaims"), None)


def small(where, indexes):
    return {f"{where}-{index}": (where, [index]) for index in indexes}


def test_one_large_claim_is_preferred_to_several_small_ones():
    assert released(small("n", range(4)) | {"large": ("n", range(4, 8))}, 4) == {"claims": "default/large"}


def test_it_is_found_on_the_last_of_many_nodes_that_are_equally_full():
    holders = {name: one for index in range(20) for name, one in small(f"n{index}", range(8)).items()}
    assert released(holders | {"large": ("z", range(8))}, 4) == {"claims": "default/large"}


def test_the_pods_to_end_are_named_unless_they_belong_to_a_daemon_set():
    holder = user("large").uid(claim("x", status=allocated("n", users=("large",))).status.reserved_for[0].uid).on("n")
    holders = {"large": ("n", range(8))}
    assert released(holders, 4, [holder]) == {"claims": "default/large", "pods": "default/large"}
    assert released(holders, 4, [holder.owned_by("DaemonSet", "agent")]) is None
