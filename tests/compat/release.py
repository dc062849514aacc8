"""Describes Berth's behaviour on the inputs in release_0_1/ as lines of text, one fact a line.

A later version is compatible if it still produces every recorded line; it may add more. To record a new scenario, run
this in a checkout of the release, never of a later version: `PYTHONPATH=. python path/to/release.py`.
"""

import io
import json
import re
import sys
from contextlib import chdir, redirect_stdout
from functools import partial
from importlib import import_module
from pathlib import Path
from unittest.mock import patch

import yaml

from scheduler.cli.main import main

INPUTS = Path(__file__).resolve().with_name("release_0_1")
COMMANDS = ("", "run", "explain", "pending", "page", "simulate", "shadow", "demo", "config", "version")
DECISION_FIELDS = ("node", "status", "nominatedNode", "victims", "best")
# The keys of these objects are node or plugin names, which are data and not part of the format.
MAPS = (".feasible", ".infeasible", ".points", ".rejected", ".where", ".plugins", ".raw")


def berth(arguments, stdin="", exit_code=0):
    """Run the command line in this process, and return its standard output."""
    stdout = io.TextIOWrapper(io.BytesIO(), "utf-8", write_through=True)
    with redirect_stdout(stdout), patch("sys.stdin", io.TextIOWrapper(io.BytesIO(stdin.encode()), "utf-8")):
        try:
            code = main(arguments.split())
        except SystemExit as exc:
            code = exc.code
    assert code == exit_code, f"berth {arguments} exited with {code}"
    return stdout.buffer.getvalue().decode()


def keys(value, path="key "):
    """Yield the path of every key in a JSON value."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield (child := f"{path}.{'*' if path.endswith(MAPS) else key}")
            yield from keys(item, child)
    elif isinstance(value, list):
        for item in value:
            yield from keys(item, f"{path}[]")


def values(value, path=""):
    """Yield `path = value` for every leaf of a JSON value. Named objects in a list are identified by name."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from values(item, f"{path}.{key}")
    elif value and isinstance(value, list) and isinstance(value[0], dict):
        for index, item in enumerate(value):
            yield from values(item, f"{path}[{item.get('name', index)}]")
    else:
        yield f"{path} = {json.dumps(value)}"


def decisions(output):
    for decision in output.get("decisions", ()):
        totals = {name: node["total"] for name, node in decision["feasible"].items()}
        reasons = {name: node["reasons"] for name, node in decision["infeasible"].items()}
        summary = {field: decision[field] for field in DECISION_FIELDS} | {"totals": totals, "reasons": reasons}
        yield f"{decision['pod']} {json.dumps(summary, sort_keys=True)}"


def simulation(arguments):
    return decisions(json.loads(berth(f"simulate {arguments} -o json")))


def json_output(arguments, *fields, **options):
    """Return a command's JSON keys, its decisions and the values of `fields`. Other wording may change."""
    output = json.loads(berth(arguments, **options))
    return [*keys(output), *decisions(output), *values({field: output[field] for field in fields})]


def plugins():
    called = import_module("legacy_plugins").CALLED_OVERRIDES
    called.clear()
    yield from simulation("-f cluster.yaml --config plugins.yaml --self-check")
    yield from (f"called {name}" for name in called)


def case():
    objects, (pod,), (config,) = (
        yaml.safe_load_all(Path(f"{name}.yaml").read_text()) for name in ("cluster", "pod", "plugins")
    )
    return {"id": 1, "objects": [item for item in objects if item["kind"] == "Node"], "pod": pod, "config": config}


def flags():
    """Yield each flag that `--help` lists, and each of its choices."""
    for command in COMMANDS:
        for usage in re.findall(r"^  (-.*?)(?:  |$)", berth(f"{command} --help"), re.MULTILINE):
            choices = ",".join(re.findall(r"\{(.*?)\}", usage)).split(",")
            for form in usage.split(", "):
                yield from (f"{command} {form.split()[0]} {choice}".strip() for choice in ("", *choices))


_SIMULATE = "simulate -o json -f cluster.yaml"
SCENARIOS = {
    "plugins": plugins,
    "case-runner": lambda: values(import_module("legacy_plugins").run_case(case())),
    "snapshot": partial(simulation, "-f snapshot.tar.zst --expect output.json"),
    "snapshot-anonymized": partial(simulation, "-f anonymized.tar.zst"),
    "json-simulate": partial(json_output, f"{_SIMULATE} --fail-on pending", exit_code=1),
    "json-what-if": partial(json_output, f"{_SIMULATE} --add-nodes 1=b --cordon c --config tuned.yaml"),
    "json-compare": partial(json_output, f"{_SIMULATE} --drain b --compare", "alike"),
    "json-fill": partial(json_output, f"{_SIMULATE} --fill pod.yaml", "copies", "where"),
    "json-lines": lambda: json_output("simulate --jsonl", "id", "best", stdin=json.dumps(case())),
    "json-version": partial(json_output, "version -o json"),
    "config-default": lambda: values(json.loads(berth("config -o json"))),
    "config-tuned": lambda: values(json.loads(berth("config --config tuned.yaml -o json"))),
    "flags": flags,
}


def observe(scenario):
    """Run a scenario with the third-party plugins installed, and return its facts."""
    with chdir(INPUTS), patch("sys.path", [*sys.path, str(INPUTS)]), patch.dict("os.environ", NO_COLOR="1"):
        return set(SCENARIOS[scenario]())


def recording(scenario):
    """Return the path of a scenario's recorded facts."""
    return INPUTS / "expected" / f"{scenario}.txt"


if __name__ == "__main__":
    for scenario in SCENARIOS:
        if not recording(scenario).exists():
            recording(scenario).write_text("".join(f"{fact}\n" for fact in sorted(observe(scenario))))
