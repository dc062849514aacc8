"""The behaviour of ObjectWriter that the in-memory cluster and the real API server share."""

import pytest

from scheduler.api.kinds import Kind
from scheduler.client.errors import ApiError

QUOTAS = Kind("v1", "ResourceQuota", "resourcequotas")


async def check_writer(writer, namespace):
    one, two = {"hard": {"pods": "1"}}, {"hard": {"pods": "2"}}
    manifest = {"metadata": {"namespace": namespace, "name": "q", "labels": {"a": "b"}}, "spec": one, "status": one}
    key = QUOTAS, namespace, "q"
    created = await writer.create(QUOTAS, manifest)
    assert not created.get("status")
    with pytest.raises(ApiError, match="already exists"):
        await writer.create(QUOTAS, manifest)
    patched = await writer.patch(*key, {"spec": two, "status": two}, status=True)
    assert (patched["spec"], patched["status"]) == (one, two)
    with pytest.raises(ApiError) as stale:
        await writer.update(QUOTAS, created)
    assert stale.value.is_conflict
    updated = await writer.update(QUOTAS, {**patched, "spec": two, "status": one})
    assert (updated["spec"], updated["status"]) == (two, two)
    assert (await writer.update(QUOTAS, {**updated, "status": one}, status=True))["status"] == one
    await writer.patch(*key, {"metadata": {"labels": {"a": None, "c": "d"}}})
    assert (await writer.get(*key))["metadata"]["labels"] == {"c": "d"}
    assert not await writer.delete(*key, uid="other")
    assert await writer.delete(*key, uid=created["metadata"]["uid"])
    assert await writer.get(*key) is None
    generated = await writer.create(QUOTAS, {"metadata": {"namespace": namespace, "generateName": "q-"}})
    assert await writer.delete(QUOTAS, namespace, generated["metadata"]["name"])
