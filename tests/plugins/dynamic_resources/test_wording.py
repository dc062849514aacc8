"""Phrases about devices."""

from scheduler.explain.views import WhyNot
from scheduler.plugins.dynamic_resources.wording import request_text, shortened
from scheduler.server.redaction import redacted
from tests.fakes.devices import claim, first_available, searched


def test_an_expression_is_shown_on_one_short_line():
    assert shortened("a &&\n   b") == "`a && b`"
    assert shortened("x" * 10_000) == f"`{'x' * 120}...`"


async def test_an_alternative_is_not_mistaken_for_an_object_of_another_namespace():
    async def may_read(namespace):
        return namespace == "default"

    search = searched([], claim("c", first_available({})))
    search.run()
    view = await redacted(WhyNot(sentence=request_text(search.requests[0][0][0])), "default/p", may_read)
    assert view.sentence == "request r (alternative s0) of claim c"
