"""Views have stable JSON names, and can be decoded again."""

import inspect

import msgspec
import pytest

from scheduler.explain import views

ALL: list[type[views.View]] = [
    item for _, item in inspect.getmembers(views, inspect.isclass) if issubclass(item, views.View)
]


@pytest.mark.parametrize("view", ALL, ids=lambda view: view.__name__)
def test_every_view_has_a_schema(view: type[views.View]) -> None:
    """The field types must resolve at run time, so that clients can decode the view."""
    assert msgspec.json.schema(view)


def test_names_are_in_camel_case_and_defaults_left_out() -> None:
    summary = views.Summary(id=1, time="2026-01-01T00:00:00Z", pod="a/b", result="Unschedulable", nominated_node="n1")
    text = msgspec.json.encode(views.Decision(summary=summary))
    assert msgspec.json.decode(text) == {
        "summary": {
            "id": 1,
            "time": "2026-01-01T00:00:00Z",
            "pod": "a/b",
            "result": "Unschedulable",
            "nominatedNode": "n1",
        }
    }
    assert msgspec.json.decode(text, type=views.Decision) == views.Decision(summary=summary)


def test_the_package_exports_every_view() -> None:
    def below(view: type[views.View]) -> set[type[views.View]]:
        return {view, *(found for each in view.__subclasses__() for found in below(each))}

    packages = (views.__name__, "scheduler.framework.explain")
    own = {view for view in below(views.View) if view.__module__.startswith(packages)}
    assert own == set(ALL)
    assert {view.__name__ for view in ALL} | {"API_VERSION"} == set(views.__all__)


def test_view_names_are_unique() -> None:
    """The API schema identifies views by class name, regardless of their module."""
    names = [view.__name__ for view in ALL]
    assert len(names) == len(set(names))
