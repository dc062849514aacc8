"""A kind cluster with Berth installed in it as a second scheduler, from the Dockerfile and the Helm chart.

    python -m e2e.kind up        make the cluster, build and load the image, install the chart, run the smoke suite
    python -m e2e.kind down      delete the cluster

It needs Docker; where there is none, ``python -m e2e.controlplane up`` gives a control plane without it.
"""

from __future__ import annotations

import argparse
import shlex
import sys
import time
from pathlib import Path
from typing import TYPE_CHECKING

from e2e import smoke
from e2e.kind.programs import REPOSITORY, KindError, Programs, last_line, require_docker
from e2e.toolcache import ToolError

if TYPE_CHECKING:
    from collections.abc import Sequence

IMAGE = "berth:dev"
LOADED = "localhost/berth"
"""The image's repository in the cluster. Docker and podman would expand a name without a registry differently."""
CONFIG = Path(__file__).with_name("cluster.yaml")
DIRECTORY = Path(".cluster/kind")
TIMEOUT = 120
NAMESPACE = "kube-system"
RELEASE = "berth"
_IN_NAMESPACE = f"--namespace={NAMESPACE}"
_RESUME = {"created": "start", "exited": "start", "stopped": "start", "paused": "unpause"}
"""The docker command for each state in which a node does not run."""
NEXT = """\
Berth runs in the kind cluster {name}, beside kube-scheduler.

    export KUBECONFIG={kubeconfig}
    kubectl -n {namespace} get pods
    kubectl apply -f docs/examples/real-cluster.yaml     # pods whose schedulerName is berth
    kubectl get pods -o wide

End it with: {down}
"""


def up(name: str, directory: Path, image: str | None, config: Path = CONFIG, timeout: int = TIMEOUT) -> None:
    """Create the cluster if needed, install or upgrade Berth and test it. Raises KindError, SmokeError, ToolError."""
    require_docker()
    programs = Programs(directory / "kubeconfig")
    programs.version("kind")
    server_side = programs.version("helm") >= (4, 0)
    directory.mkdir(parents=True, exist_ok=True)
    if name in programs.output("kind", "get", "clusters").split():
        _resume_nodes(programs, name)
    else:
        node_image = ["--image", image] if image else []
        programs.step("kind", "create", "cluster", "--name", name, "--config", str(config.resolve()), *node_image)
    programs.step("kind", "export", "kubeconfig", "--name", name)
    _wait_for_api_server(programs, name, timeout)
    tag = _build_image(programs, directory)
    programs.step("kind", "load", "docker-image", f"{LOADED}:{tag}", "--name", name)
    _install(programs, tag, server_side=server_side)
    try:
        programs.step("kubectl", "rollout", "status", f"deployment/{RELEASE}", _IN_NAMESPACE, f"--timeout={timeout}s")
        smoke.run(programs.kubeconfig)
    except (KindError, smoke.SmokeError):
        _show_release(programs)
        raise
    kubeconfig = shlex.quote(str(programs.kubeconfig))
    print(NEXT.format(name=name, kubeconfig=kubeconfig, namespace=NAMESPACE, down=_down_command(programs, name)))


def down(name: str, directory: Path = DIRECTORY) -> None:
    """Delete the cluster, and its entry in the kubeconfig in ``directory``. Raises KindError, ToolError."""
    require_docker()
    Programs(directory / "kubeconfig").step("kind", "delete", "cluster", "--name", name)


def _down_command(programs: Programs, name: str) -> str:
    return shlex.join(["python", "-m", "e2e.kind", "down", "--name", name, "--dir", str(programs.kubeconfig.parent)])


def _resume_nodes(programs: Programs, name: str) -> None:
    """Start the nodes that do not run. kind lists a cluster whatever their state."""
    selection = f"--filter=label=io.x-k8s.kind.cluster={name}"
    for line in programs.output("docker", "ps", "--all", selection, "--format={{.Names}} {{.State}}").splitlines():
        node, _, state = line.partition(" ")
        if state in _RESUME:
            programs.step("docker", _RESUME[state], node)


def _wait_for_api_server(programs: Programs, name: str, timeout: int) -> None:
    deadline = time.monotonic() + timeout
    while (done := programs.attempt("kubectl", "get", "--raw=/readyz", "--request-timeout=10s")).returncode != 0:
        if time.monotonic() > deadline:
            raise KindError(
                f"the cluster {name} is not ready after {timeout} s ({last_line(done)}): "
                f"try again, or delete it with `{_down_command(programs, name)}`"
            )
        time.sleep(2)


def _build_image(programs: Programs, directory: Path) -> str:
    """Build the image and return a tag derived from its ID, so that only changed code restarts the Deployment."""
    id_file = directory.resolve() / "image-id"
    programs.step("docker", "build", "--tag", IMAGE, "--iidfile", str(id_file), ".")
    tag = f"dev-{id_file.read_text().removeprefix('sha256:')[:12]}"
    programs.step("docker", "tag", IMAGE, f"{LOADED}:{tag}")
    return tag


def _install(programs: Programs, tag: str, *, server_side: bool) -> None:
    """Install or upgrade the release, and take back the fields that were changed by hand. helm 3 always does so."""
    chart = REPOSITORY / "charts" / "berth"
    values = f"--set=image.repository={LOADED},image.tag={tag},image.pullPolicy=Never"
    force = ["--server-side=true", "--force-conflicts"]
    upgrade = ["upgrade", "--install", RELEASE, str(chart), _IN_NAMESPACE, values]
    programs.step("helm", *upgrade, *(force if server_side else []))
    # Helm does not upgrade CustomResourceDefinitions.
    programs.step("kubectl", "apply", *force, f"--filename={chart / 'crds'}")


def _show_release(programs: Programs) -> None:
    """Print what explains a failure: the release's pods, the warnings in their namespace, and their logs."""
    selector = f"--selector=app.kubernetes.io/instance={RELEASE}"
    for arguments in (
        ("get", "pods", selector, "--output=wide"),
        ("get", "events", "--field-selector=type=Warning", "--sort-by=.metadata.creationTimestamp"),
        ("logs", selector, "--prefix", "--tail=30", "--ignore-errors"),
    ):
        programs.step("kubectl", *arguments, _IN_NAMESPACE, "--request-timeout=30s", check=False)


def main(arguments: Sequence[str] | None = None) -> int:
    """The command line; returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m e2e.kind", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("command", choices=("up", "down"))
    parser.add_argument("--name", default="berth", help="name of the cluster (default %(default)s)")
    parser.add_argument("--dir", type=Path, default=DIRECTORY, help="for the kubeconfig (%(default)s)")
    parser.add_argument("--image", metavar="IMAGE", help="kind's node image (default: that of this kind)")
    parser.add_argument("--config", type=Path, default=CONFIG, help="kind's configuration (default: three workers)")
    parser.add_argument(
        "--timeout", type=int, default=TIMEOUT, help="seconds for the API server and for the rollout (%(default)s)"
    )
    options = parser.parse_args(arguments)
    try:
        if options.command == "up":
            up(options.name, options.dir, options.image, options.config, options.timeout)
        else:
            down(options.name, options.dir)
    except (KindError, smoke.SmokeError, ToolError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
