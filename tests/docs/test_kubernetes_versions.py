"""The page on Kubernetes versions shows real output, and lists every release and unsupported field."""

import re
import shlex

from scheduler.api.field_inventory import UNSUPPORTED, inventory
from scheduler.cli.main import main
from scheduler.version import SCHEDULER_VERSIONS
from tests.docs.console import ROOT, section, steps

PAGE = "kubernetes-versions.md"


def test_the_example_prints_what_the_page_shows(monkeypatch, capsys):
    monkeypatch.chdir(ROOT)
    before, after = steps(PAGE)
    for step, other in ((before, after), (after, before)):
        assert main(shlex.split(step.command)[1:]) == 0
        output = capsys.readouterr().out
        assert step.matches(output)
        assert not other.matches(output)


def test_the_page_names_every_emulated_scheduler():
    page = (ROOT / "docs" / PAGE).read_text(encoding="utf-8")
    assert set(re.findall(r"kube-scheduler (v\d[\w.-]+\d)", page)) == set(SCHEDULER_VERSIONS.values())


def test_the_pages_list_exactly_the_unsupported_fields():
    listed = {
        name
        for page, column in ((PAGE, 2), ("devices.md", 1))
        for line in section(page, "Unsupported fields").splitlines()
        if line.startswith("|")
        for name in re.findall(r"`(\w+)`", line.split("|")[column])
    }
    types = inventory().types.values()
    assert listed == {name for fields in types for name, field in fields.items() if field.mark == UNSUPPORTED}
