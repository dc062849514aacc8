"""The large modules that a start with the chart's defaults does not import."""

import asyncio
import socket
import ssl
import sys
from pathlib import Path

import pytest
import trustme
import yaml

from e2e.perf.bench import CHART_BERTH, CONFIGURATIONS
from scheduler.operator.watch import PATH
from tests.app.live import accept_bindings, bindings, serve
from tests.app.test_service import free_lease
from tests.builders import node, pod
from tests.fakes.apiserver import stream
from tests.operator.profiles_served import listing, served, watchable
from tests.operator.test_reconcile import body

ROOT = Path(__file__).parents[2]
ON_DEMAND = {
    *("argcomplete", "cel_expr_python", "cryptography", "kopf", "kubernetes_asyncio", "rich"),
    "kubernetes_asyncio.client.models.v1_pod",
    *("scheduler.contrib", "scheduler.devices.cel", "scheduler.gangs", "scheduler.sdk", "scheduler.shadow"),
    *("scheduler.simulate", "scheduler.testing", "scheduler.volcano"),
}
RUN = "import sys; from e2e.perf.in_pod import main; code = main(*sys.argv[1:]); print(*sys.modules); sys.exit(code)"


def chart_object(kind):
    return next(each for each in yaml.safe_load_all((ROOT / "deploy/berth.yaml").read_text()) if each["kind"] == kind)


def chart_flags():
    """Return the arguments of the chart's container, without those that name its file and port."""
    (container,) = chart_object("Deployment")["spec"]["template"]["spec"]["containers"]
    return [each for each in container["args"][1:] if not each.startswith(("--config=", "--secure-port="))]


def test_the_benchmark_uses_the_configuration_of_the_chart():
    config = yaml.safe_load(chart_object("ConfigMap")["data"]["config.yaml"])
    assert yaml.safe_load((CONFIGURATIONS / "berth-chart.yaml").read_text()) == config
    assert CHART_BERTH.split("127.0.0.1")[1].split() == chart_flags()


@pytest.mark.parametrize(("profiles", "expected"), [([], set()), ([body("a")], {"kopf", "kubernetes_asyncio"})])
async def test_only_a_scheduler_profile_loads_kopf(server, tmp_path, profiles, expected):
    serve(server, nodes=[node("n").capacity(cpu="1").build()], pods=[pod("p").scheduler("berth").build()])
    accept_bindings(server, "p")
    free_lease(server)
    watchable(server)
    server.on("GET", PATH, served(listing(*profiles), stream(end="silence")))
    authority, context = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("127.0.0.1").configure_cert(context)
    authority.cert_pem.write_to_path(tmp_path / "ca.crt")
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    account = [str(tmp_path / "account"), await server.serve_tls(context), "token", str(tmp_path / "ca.crt")]
    flags = [f"--config={CONFIGURATIONS / 'berth-chart.yaml'}", f"--secure-port={port}", "--bind-address=127.0.0.1"]
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-c", RUN, *account, "run", *flags, *chart_flags(), cwd=ROOT, stdout=asyncio.subprocess.PIPE
    )

    def is_running():
        watches = any("watch" in seen.query for seen in server.seen("GET", PATH))
        discovered = any(seen.path == "/apis" for seen in server.requests)
        return bindings(server) and watches and (discovered or not profiles)

    try:
        while not is_running():
            assert process.returncode is None
            await asyncio.sleep(0.05)
    finally:
        if process.returncode is None:
            process.terminate()
        output, _ = await process.communicate()
    assert process.returncode == 0
    assert ON_DEMAND & set(output.decode().split()) == expected
