"""`berth config`: validates a configuration and prints it with defaults."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.cli.errors import OK, complain, warn
from scheduler.cli.gates import add_gate_flags, read_gates
from scheduler.cli.parsers import add_command
from scheduler.config.volcano.flags import add_volcano_flags

if TYPE_CHECKING:
    import argparse

    from scheduler.cli.parsers import SubParsers

_EPILOG = """\
examples:
  berth config                                    print the default configuration of `berth run`
  berth config --config berth.yaml                validate a file; the error names every invalid field
  berth config --config berth.yaml -o json | jq .profiles[].schedulerName
  berth config --volcano-conf scheduler.conf      validate a Volcano conf and print the parts that take effect
  berth config features                           all feature gates: value, stage, default

documentation, in Berth's source repository: docs/configuration.md
"""


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    parser = add_command(
        subparsers,
        "config",
        help="validate a configuration and print it with defaults",
        description="Validate a KubeSchedulerConfiguration as `berth run` does, and print it with defaults applied.",
        epilog=_EPILOG,
    )
    parser.add_argument(
        "what",
        nargs="?",
        choices=("show", "features", "rbac"),
        default="show",
        help="show: the configuration (default); features: the feature gates; "
        "rbac: the rules that the enabled plugins declare, as chart values",
    )
    parser.add_argument("--config", metavar="FILE", default="", help="configuration file (default: built in)")
    add_gate_flags(parser, "feature gates to set", default="1.37")
    parser.add_argument("-o", "--output", choices=("yaml", "json"), default="yaml", help="format (default yaml)")
    add_volcano_flags(parser)


def main(namespace: argparse.Namespace) -> int:
    """Print the effective configuration, the feature gates or the RBAC rules."""
    from scheduler.assembly.configuration import all_plugins, check_plugins, read_document
    from scheduler.assembly.declarations import rbac_rules
    from scheduler.assembly.volcano_settings import read_volcano_settings
    from scheduler.cli.structured import as_json, as_yaml, printable_json, printable_yaml
    from scheduler.config.ineffective import ineffective_settings
    from scheduler.config.load import load_config
    from scheduler.config.render import to_json, to_yaml

    warnings: list[str] = []
    try:
        gates = read_gates(namespace)
        if namespace.what == "features":
            text = gates.listing() + "\n"
        else:
            registry = all_plugins()
            document = read_document(namespace.config)
            config = load_config(document, source=namespace.config, known_plugins=registry, feature_gates=gates)
            warnings += ineffective_settings(document, namespace.config)
            profiles = check_plugins(config, gates=gates, registry=registry, source=namespace.config)
            volcano = read_volcano_settings(namespace, config)
            warnings += volcano.conf.warnings if volcano else ()
            render = as_json if namespace.output == "json" else as_yaml
            if namespace.what == "rbac":
                rules = volcano.rbac_rules(profiles) if volcano else rbac_rules(profiles)
                text = render({"rbac": {"extraRules": rules}})
            elif volcano:
                text = render(volcano.conf.to_document())
            else:
                text = (
                    printable_json(to_json(config)) if namespace.output == "json" else printable_yaml(to_yaml(config))
                )
    except (ValueError, OSError) as exc:
        return complain(exc)
    for warning in warnings:
        warn(warning)
    print(text, end="")
    return OK
