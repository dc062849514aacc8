"""The stand-in for kind's node image.

Importing images is slow under emulation. So every container gets the node's /usr at /node/usr, the control plane's
images hold only links into it, and Berth's dependencies are there too.
"""

from __future__ import annotations

import json
import shutil
import subprocess
import tempfile
from pathlib import Path

from e2e import smoke, tools
from e2e.kind.guest import layers, packages
from e2e.node import disk, roots
from e2e.node.host import run_contained
from e2e.packaged import OLDER_KUBERNETES, CondaProgram

FILES = Path(__file__).with_name("files")
_MINOR = "1.34"
VERSION = f"v{OLDER_KUBERNETES[_MINOR]}"
NAME = f"stand-in/node:{VERSION}"
SETTINGS = {
    "Env": [roots.PATH, "container=docker"],
    "Entrypoint": ["/usr/local/bin/entrypoint", "/sbin/init"],
    "StopSignal": "SIGRTMIN+3",
}
DEPENDENCIES = "node/usr/lib/berth"
"""Where a container has Berth's dependencies."""
_INSTALLED_AT = {
    "prepare-node": "kind/bin/prepare-node",
    "prepare-node.conf": "etc/systemd/system/kubelet.service.d/20-prepare-node.conf",
    "default-cni.yaml": "kind/manifests/default-cni.yaml",
    "default-storage.yaml": "kind/manifests/default-storage.yaml",
}
_SERVERS = ("kubeadm", "kubelet", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy")
_LINKS = {
    **{path: f"/node/usr/{path}" for path in ("bin", "sbin", "lib64", "lib/x86_64-linux-gnu")},
    **{f"usr/{path}": f"/node/usr/{path}" for path in ("bin", "sbin", "lib/x86_64-linux-gnu")},
    "usr/local/bin": "/node/usr/bin",
    **{
        f"etc/alternatives/{family}{verb}": f"/usr/sbin/{family}-nft{verb}"
        for family in ("iptables", "ip6tables")
        for verb in ("", "-save", "-restore")
    },
}


def programs() -> dict[str, Path]:
    """Return the node's Kubernetes programs and etcd, by name."""
    servers = tools.binary(f"kube-apiserver-{_MINOR}").parent
    client = CondaProgram("kubectl", "kubernetes-client", OLDER_KUBERNETES[_MINOR])
    others = {"kubectl": client.find() or client.install(), "etcd": tools.binary("etcd")}
    return {name: servers / name for name in _SERVERS} | others


def create(root: Path) -> None:
    """Create the image's tree."""
    run_contained("cp", "--archive", packages.node_base(), root)
    run_contained("cp", "--archive", packages.dependencies(), root / DEPENDENCIES.removeprefix("node/"))
    for name, program in programs().items():
        shutil.copy(program, root / "usr/bin" / name)
    disk.install(root, FILES, _INSTALLED_AT)
    (root / "kind/version").write_text(VERSION)
    _adapt_runtime_spec(root / "etc/containerd/cri-base.json")
    _write_images(root / "kind/images")


def _adapt_runtime_spec(file: Path) -> None:
    """Add the mount of /usr. The hook and the removal of the limits are kind's."""
    spec = json.loads(file.read_text())
    spec["mounts"].append({"destination": "/node/usr", "type": "bind", "source": "/usr", "options": ["rbind", "ro"]})
    spec["hooks"] = {"createContainer": [{"path": "/kind/bin/mount-product-files.sh"}]}
    del spec["process"]["rlimits"]
    file.write_text(json.dumps(spec))


def _write_images(directory: Path) -> None:
    directory.mkdir()
    pause = {"Entrypoint": ["/pause"], "User": "65535:65535"}
    layers.write_archive(roots.stand_ins() / "pause", [smoke.IMAGE], pause, directory / "pause.tar")
    listing = [str(programs()["kubeadm"]), "config", "images", "list", f"--kubernetes-version={VERSION}"]
    wanted = subprocess.run(listing, capture_output=True, text=True, check=True).stdout.split()
    names = [name for name in wanted if "/kube-" in name or "/etcd:" in name]
    with tempfile.TemporaryDirectory(prefix="berth-node-") as root:
        for path, target in _LINKS.items():
            Path(root, path).parent.mkdir(parents=True, exist_ok=True)
            Path(root, path).symlink_to(target)
        layers.write_archive(Path(root), names, {"Env": [roots.PATH]}, directory / "control-plane.tar")
