"""Claim patches that the API server rejects in JSON are repeated as protobuf updates."""

import pytest

from scheduler.client.claim_protobuf import PROTOBUF, can_help, patched
from scheduler.client.dispatcher import Dispatcher
from scheduler.client.errors import ApiError
from scheduler.client.kinds import RESOURCE_CLAIMS
from scheduler.client.objectwriter import ObjectRequest

IMMUTABLE = ApiError(422, "Invalid", "spec: Invalid value: null: field is immutable")
SPEC = b'\x12\x08{"a": 1}'
GENERATION = b"\x38\xac\x02"
FINALIZE = {"metadata": {"resourceVersion": "7", "finalizers": ["a", "b"]}}


def envelope(claim):
    return b"k8s\x00\x0a\x00\x12" + bytes([len(claim)]) + claim


STORED = envelope(b"\x0a\x09\x32\x019" + GENERATION + b"\x72\x01x" + SPEC)
FINALIZED = envelope(SPEC + b"\x0a\x0c" + GENERATION + b"\x32\x017\x72\x01a\x72\x01b")


def test_the_precondition_and_the_finalizers_are_replaced_and_the_rest_is_kept():
    assert patched(STORED, FINALIZE) == FINALIZED


def test_status_fields_are_set_and_removed():
    stored = envelope(b"\x1a\x09\x0a\x01A\x12\x01R\x22\x01D")
    patch = {"status": {"reservedFor": [{"resource": "pods", "name": "p", "uid": "u"}], "devices": None}}
    assert patched(stored, patch) == envelope(b"\x1a\x13\x0a\x01A\x12\x0e\x0a\x00\x1a\x04pods\x22\x01p\x2a\x01u")
    assert patched(stored, {"status": dict.fromkeys(["allocation", "reservedFor", "devices"])}) == envelope(b"\x1a\x00")


def test_long_fields_can_be_written_and_read():
    assert patched(patched(STORED, {"metadata": {"finalizers": ["x" * 20000]}}), FINALIZE) == FINALIZED


@pytest.mark.parametrize("stored", [b"{}", STORED[:-1], b"k8s\x00\x12\x80", b"k8s\x00\x0d\x00\x00\x00\x00"])
def test_a_malformed_response_is_refused(stored):
    with pytest.raises(ValueError, match="protobuf"):
        patched(stored, FINALIZE)


@pytest.mark.parametrize(
    ("patch", "rejection"),
    [
        (FINALIZE, ApiError(409, "Conflict")),
        (FINALIZE, ApiError(422, "Invalid", "metadata.finalizers: Forbidden")),
        ({"spec": {"devices": None}}, IMMUTABLE),
        ({"status": {"allocation": {}}}, IMMUTABLE),
        ({"status": None}, IMMUTABLE),
    ],
)
def test_other_rejections_and_patches_are_not_repeated(patch, rejection):
    assert not can_help(patch, rejection)


class Session:
    """Rejects every patch."""

    def __init__(self, stored=STORED):
        self.stored, self.sent = stored, []

    async def request(self, method, path, *, body=None, content_type="", accept="", within=0):
        self.sent.append((method, content_type, body))
        if method == "PATCH":
            raise IMMUTABLE
        return self.stored if accept == PROTOBUF else b"{}"


async def test_the_dispatcher_repeats_a_rejected_claim_patch():
    session = Session()
    assert await Dispatcher(session).send(ObjectRequest("PATCH", RESOURCE_CLAIMS, "ns", "c", FINALIZE)) == {}
    assert session.sent[-1] == ("PUT", PROTOBUF, FINALIZED)


async def test_the_rejection_stands_if_the_server_does_not_answer_in_protobuf():
    with pytest.raises(ApiError, match="immutable"):
        await Dispatcher(Session(b"{}")).send(ObjectRequest("PATCH", RESOURCE_CLAIMS, "ns", "c", FINALIZE))


async def test_objects_are_escaped_as_go_escapes_them():
    session = Session()
    await Dispatcher(session).send(ObjectRequest("PUT", RESOURCE_CLAIMS, "ns", "c", {"a": "<&>\u2028é"}))
    assert session.sent[0][2] == r'{"a":"\u003c\u0026\u003e\u2028é"}'.encode()
