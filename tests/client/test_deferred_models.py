"""kubernetes_asyncio loads its generated code only on use, and then works as usual. Each case needs a new process."""

import subprocess
import sys

DEFER = "from scheduler.client.deferred_models import defer_models; defer_models()"


def loads_models(*statements):
    code = "\n".join([*statements, "import sys; print('kubernetes_asyncio.client.models.v1_pod' in sys.modules)"])
    return subprocess.check_output([sys.executable, "-c", code], text=True).strip() == "True"


def test_the_kubeconfig_loader_and_kopf_need_no_model():
    loader = "from scheduler.client.kubeconfig import loaders; config, new = loaders(); new(); config.ConfigException"
    assert not loads_models(loader, "import kopf")


def test_an_earlier_import_is_left_alone():
    assert loads_models(
        "import kubernetes_asyncio as before", DEFER, "import kubernetes_asyncio as k; assert k is before"
    )


def test_other_users_get_the_whole_library():
    use = """
import asyncio, types
from kubernetes_asyncio import __version__, client, watch
from kubernetes_asyncio.client import *

async def main():
    async with ApiClient() as api:
        pod = api.deserialize(types.SimpleNamespace(data='{"metadata": {"name": "p"}}'), "V1Pod")
    assert type(pod) is V1Pod and type(pod.metadata) is V1ObjectMeta and pod.metadata.name == "p"
    assert CoreV1Api and watch.Watch and not hasattr(client, "absent")

asyncio.run(main())
"""
    assert loads_models(DEFER, DEFER, use)


def test_a_model_is_found_by_a_client_that_was_imported_alone():
    use = "import kubernetes_asyncio.client.api_client, kubernetes_asyncio as k; assert k.client.models.V1Pod"
    assert loads_models(DEFER, use)


def test_a_missing_library_stays_an_import_error():
    code = f"import sys; {DEFER.partition(';')[0]}; sys.path.clear(); defer_models(); import kubernetes_asyncio"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=False)
    assert done.stderr.endswith("No module named 'kubernetes_asyncio'\n")
