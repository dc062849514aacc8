"""Tests for decoding errors."""

from __future__ import annotations

import pytest
import yaml

from scheduler.simulate.inputs.decoding import decode_workload
from scheduler.simulate.inputs.manifests import ManifestError
from tests.cli.runs import DEPLOYMENT


def test_error_names_the_place_object_and_field() -> None:
    with pytest.raises(ManifestError, match=r"here: Deployment shop: spec\.replicas"):
        decode_workload("here", yaml.safe_load(DEPLOYMENT.replace("replicas: 3", "replicas: many")))
