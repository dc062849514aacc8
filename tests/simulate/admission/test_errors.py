"""Messages for invalid input."""

from __future__ import annotations

from scheduler.simulate.admission import AdmissionError
from tests.simulate.admission.objects import new_claim


def test_the_message_names_the_object_and_field():
    assert str(AdmissionError(new_claim(), "spec.x", "bad")) == "PersistentVolumeClaim default/c: spec.x: bad"
