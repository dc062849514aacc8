"""Describes Berth's behaviour on the inputs in release_*/ as lines of text, one fact a line.

A later version is compatible if it still produces every recorded line; it may add more. Each release records only the
facts that earlier ones lack. To record a new scenario, copy this folder into a checkout of the release, never of a
later version, and run `python -m tests.compat.release RELEASE` there.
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

from scheduler.cli.main import COMMANDS, main
from tests.compat import interfaces

INPUTS = Path(__file__).resolve().with_name("release_0_1")
FOLDERS = {"0.1.0": INPUTS, "a4a5083": INPUTS.with_name("release_a4a5083")}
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
    for command in ("", *COMMANDS):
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
    "routes": interfaces.routes,
    "api-keys": interfaces.api_keys,
    "chart-values": interfaces.chart_values,
}
_LATER = "../release_a4a5083"
_VOLCANO = f"-o json -f {_LATER}/volcano.yaml --volcano-conf {_LATER}/scheduler.conf"
_GANGS = "--feature-gates GenericWorkload=true,TopologyAwareWorkloadScheduling=true"
SINCE_A4A5083 = {
    "json-volcano": partial(json_output, f"simulate {_VOLCANO}"),
    "json-queues": partial(json_output, f"queues {_VOLCANO}"),
    "json-podgroup": partial(json_output, f"explain podgroup train {_VOLCANO}"),
    "json-devices": partial(json_output, f"simulate -o json -f {_LATER}/gpu.yaml"),
    "json-gangs": partial(json_output, f"simulate -o json -f {_LATER}/gangs.yaml {_GANGS}"),
    "snapshot-devices": partial(simulation, f"-f {_LATER}/gpu.tar.zst"),
    "config-volcano": lambda: values(json.loads(berth(f"config -o json --volcano-conf {_LATER}/scheduler.conf"))),
}
SCENARIOS |= SINCE_A4A5083


def observe(scenario):
    """Run a scenario with the third-party plugins installed, and return its facts."""
    with chdir(INPUTS), patch("sys.path", [*sys.path, str(INPUTS)]), patch.dict("os.environ", NO_COLOR="1"):
        return set(SCENARIOS[scenario]())


def recording(scenario, release):
    """Return the path of the facts that a release added to a scenario."""
    return FOLDERS[release] / "expected" / f"{scenario}.txt"


def recorded(scenario):
    """Return the facts that any release recorded for a scenario."""
    paths = [recording(scenario, release) for release in FOLDERS]
    return {fact for path in paths if path.exists() for fact in path.read_text().splitlines()}


def record(release):
    """Write the recordings that `release` does not have yet."""
    for scenario in SCENARIOS:
        if recording(scenario, release).exists() or (release == "0.1.0" and scenario in SINCE_A4A5083):
            continue
        if facts := observe(scenario) - recorded(scenario):
            recording(scenario, release).write_text("".join(f"{fact}\n" for fact in sorted(facts)))


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in FOLDERS:
        sys.exit(f"usage: python -m tests.compat.release {'|'.join(FOLDERS)}")
    record(sys.argv[1])
