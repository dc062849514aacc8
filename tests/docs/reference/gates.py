"""Generates the reference of feature gates."""

from __future__ import annotations

from scheduler.config import features
from scheduler.version import BASE_RELEASE, KUBERNETES_VERSION, RELEASES, release_text
from tests.docs.reference import markdown
from tests.docs.reference.markdown import code, codes, table, text


def render() -> str:
    gates = [features.all_gates()[name] for name in sorted(features.SCHEDULER_GATES)]
    locked = [gate for gate in gates if gate.locked]
    settable = [gate for gate in gates if not gate.locked and gate.name in features.SWITCHABLE_GATES]
    blocks = [
        f"Berth has the feature gates of kube-scheduler {KUBERNETES_VERSION}, with the same defaults. Set them with\n"
        "`--feature-gates Name=true,Other=false`. `berth config features` prints the resulting values. Enabling a\n"
        "gate without the gates that it requires is an error. The last column says what a\n"
        "[newer release](kubernetes-versions.md) changes.",
        "## Settable gates",
        "Berth accepts both values.",
        _table(settable),
        "## Gates supported only at their default",
        "kube-scheduler lets you change these, but Berth rejects the other value. The features that are off here\n"
        "are therefore unavailable.",
        _table([gate for gate in gates if gate not in locked + settable]),
        "## Locked gates",
        "Kubernetes locks these to their default.",
        _table(locked),
        "## Gates of other components",
        "Like kube-scheduler, Berth also accepts the gates of other components, so that one list can serve all of\n"
        "them. They do not affect scheduling. [feature_gates.txt](../scheduler/config/feature_gates.txt) lists them.\n"
        "A value that only one of the emulated releases accepts is ignored on the others, with a warning.",
        f"`{features.ALL_ALPHA}` and `{features.ALL_BETA}` set all gates of a stage. The limits above still apply.",
    ]
    return markdown.page("Feature gates", "scheduler/config/features.py", blocks)


def _table(gates: list[features.FeatureGate]) -> str:
    return table(("Gate", "Default", "Stage", "Effect", "Later"), map(_row, gates))


def _row(gate: features.FeatureGate) -> tuple[str, ...]:
    stage = "GA" if gate.stage == "GA" else gate.stage.lower()
    requires = f" Requires {codes(gate.requires)}." if gate.requires else ""
    effect = text(features.GATE_EFFECTS[gate.name]) + requires
    return code(gate.name), str(gate.default).lower(), stage, effect, "; ".join(_changes(gate))


def _changes(gate: features.FeatureGate) -> list[str]:
    changes = []
    for release in RELEASES[1:]:
        later = features.known_gates(release).get(gate.name)
        if later is None:
            words = ["removed"]
        elif gate.name not in features.known_gates(BASE_RELEASE):
            words = ["added"]
        else:
            words = [f"default {str(later.default).lower()}"] if later.default != gate.default else []
            words += ["locked"] if later.locked and not gate.locked else []
        changes += [f"{release_text(release)}: {word}" for word in words]
    return changes
