"""Engines whose conf gives one plugin arguments."""

import json

from scheduler.config.volcano.load import parse_conf
from scheduler.volcano.engine import Engine
from tests.plugins.harness import handle


def engine_with(bench, plugin, arguments=None, *, actions="allocate, backfill", others="gang", **sections):
    """Return an engine that keeps scores, with the plugin after the `others` in one tier."""
    plugins = [*({"name": name} for name in others.split()), {"name": plugin, "arguments": arguments}]
    conf = parse_conf(json.dumps({"actions": actions, "tiers": [{"plugins": plugins}], **sections}))
    engine = Engine(conf, handle(bench.state), "volcano", bench.cache)
    engine.keep_scores = True
    return engine


def run(engine, **options):
    result = engine.run_session(**options)
    assert not result.errors
    return result


def nodes_of(result):
    """Return the bound pods' nodes by pod name."""
    return {bind.pod.name: bind.node for bind in result.binds.values()}


def scores(result, name):
    """Return a pod's totals in the order of the nodes' names."""
    return [score for _, score in sorted(result.scores[f"default/{name}"].items())]
