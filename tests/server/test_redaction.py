"""Responses about a pod name no object of a namespace that the caller may not read."""

import msgspec
import pytest

from scheduler.explain.record import PostFilterRecord
from scheduler.explain.views import AffinityArithmetic, QueueEvent, WhyNot
from scheduler.server.endpoints import Endpoints
from scheduler.server.explain import ExplainApi
from scheduler.server.redaction import HIDDEN, redacted
from scheduler.server.secure import Access
from tests.fakes.decisions import DECISION, WEB, FakeDecisions


async def only_shop(namespace):
    return namespace == "shop"


@pytest.mark.parametrize("name", ["bank/db-0", "shop-2/a.b", "my-shop/x", "1/2"])
@pytest.mark.parametrize("text", ["{0}", "{0},shop/a,{0}", "evict {0}.", "({0})", "pod '{0}': gone", "{0} on n1"])
async def test_foreign_names_are_hidden(text, name):
    assert (await redacted(WhyNot(sentence=text.format(name)), "shop/a", only_shop)).sentence == text.format(HIDDEN)


async def test_other_text_with_a_slash_stays():
    facts = ("0/5 nodes are", "nvidia.com/gpu", "80/TCP", "team/name=x", "pool/gpu:NoSchedule", "http://host/filter")
    view = WhyNot(sentence="shop/b", facts=facts)
    assert await redacted(view, "shop/a", only_shop) == view


async def test_the_namespaces_of_an_affinity_term_are_hidden():
    term = AffinityArithmetic(kind="affinity", topology_key="dc/rack", namespaces=("bank", "shop"), sentence="")
    assert await redacted(term, "shop/a", only_shop) == msgspec.structs.replace(term, namespaces=(HIDDEN, "shop"))


@pytest.mark.parametrize(("rule", "mentions"), [("shop/web-1", 0), ("shop/*", 0), ("bank/*", 3), ("*", 3)])
async def test_victims_and_queue_history_follow_the_callers_role(serve, reviewers, rule, mentions):
    preempted = PostFilterRecord("Success", "", "a", ("bank/db",), ("bank/db",))
    provider = FakeDecisions()
    provider.pod = lambda *_: msgspec.structs.replace(
        WEB,
        history=(QueueEvent(time="", what="Woken", object="bank/db"),),
        latest=msgspec.structs.replace(DECISION, post_filter=preempted),
    )
    reviewers.allowed = {("prometheus", "get", f"/explain/v1/pods/{path}") for path in ("shop/web-1", rule)}
    endpoints = Endpoints(metrics=bytes, extra={"/explain/v1/*": ExplainApi(provider, version="1").handle})
    _, client = await serve(None, endpoints, Access(tokens=reviewers, authorizer=reviewers))
    status, body, _ = await client.get("/explain/v1/pods/shop/web-1", token="good")
    assert (status, body.count("bank"), "shop/web-1" in body) == (200, mentions, True)
