"""The steps of a run, in order. A step's docstring is its title, and it returns what it observed."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.kind.__main__ import DIRECTORY, RELEASE
from e2e.kind.guest import checks, node_image
from e2e.kind.guest.disk import USER
from e2e.kind.guest.session import HOME, KUBECTL
from e2e.node.checks import isolated
from e2e.node.host import require

if TYPE_CHECKING:
    from e2e.kind.guest.session import Session

# It has the names that kind gives its own entries, so kind would change it if it saw it.
_OWN_KUBECONFIG = "{apiVersion: v1, kind: Config, current-context: kind-berth, contexts: [{name: kind-berth}]}"


def isolation(session: Session) -> str:
    """Check the guest's isolation"""
    isolated(session.guest.qemu.command)
    routes = session.guest.run("ip -4 route show default; ip -6 route show default")
    require(not routes, f"the guest has a default route: {routes}")
    return "it has no forwarded port and no default route"


def unpack(session: Session) -> str:
    """Unpack the repository"""
    session.guest.run(f"mkdir {HOME}/berth; tar --extract --file=/dev/vda -C {HOME}/berth; chown -R {USER}: {HOME}")
    session.run(f"python -m venv --without-pip .venv; mkdir ~/.kube; echo '{_OWN_KUBECONFIG}' > ~/.kube/config")
    docker, kind = session.run("docker version --format '{{.Server.Version}}'; kind version --quiet").split()
    return f"Docker {docker}, kind {kind}, Kubernetes {node_image.VERSION}"


def create(session: Session) -> str:
    """make kind"""
    checks.smoke_suite_passed(session.make("kind"))
    return f"{len(session.nodes())} nodes, {checks.image(session.deployment())}"


def upgrade(session: Session) -> str:
    """make kind after kubectl scale and a change of the code"""
    nodes, before = session.nodes(), session.deployment()
    session.run(f"{KUBECTL} scale deployment/{RELEASE} --replicas=1; echo '# changed' >> scheduler/__init__.py")
    checks.smoke_suite_passed(session.make("kind"))
    require(session.nodes() == nodes, "the cluster was replaced")
    checks.upgraded(before, after := session.deployment())
    return checks.image(after)


def resume(session: Session) -> str:
    """make kind after docker stop"""
    nodes, before = session.nodes(), session.deployment()
    session.run(f"docker stop {' '.join(nodes)}")
    checks.smoke_suite_passed(session.make("kind"))
    require(session.nodes() == nodes, "the cluster was replaced")
    checks.not_rolled_out(before, session.deployment())
    return "the same nodes and the same image"


def delete(session: Session) -> str:
    """make kind-down"""
    session.make("kind-down")
    require(not session.nodes(), "nodes remain")
    require("kind-berth" not in session.run(f"cat {DIRECTORY}/kubeconfig"), "the cluster's kubeconfig still names it")
    require(session.run("cat ~/.kube/config").strip() == _OWN_KUBECONFIG, "the user's own kubeconfig was changed")
    return "the user's own kubeconfig is unchanged"


STEPS = (isolation, unpack, create, upgrade, resume, delete)
