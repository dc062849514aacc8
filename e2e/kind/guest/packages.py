"""Trees with installed packages: the guest with Docker, the base of kind's node image, and Berth's dependencies."""

from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path

from e2e import tools
from e2e.chart import ROOT
from e2e.node import debian, disk
from e2e.node.cache import cached
from e2e.node.host import require, run_contained
from e2e.packaged import IMAGE_PYTHON

_DOCKER = f"apt-get update; {debian.INSTALL} docker.io docker-cli docker-buildx make"
# systemd starts only what a node needs. kind's units expect containerd in /usr/local/bin.
_NODE = f"""
apt-get update
{debian.INSTALL} systemd conntrack iptables nftables iproute2 ethtool kmod jq procps
{debian.INSTALL} containerd runc containernetworking-plugins
cd /usr/lib/systemd/system
rm -f /etc/systemd/system/*.wants/* multi-user.target.wants/* local-fs.target.wants/* basic.target.wants/*
rm -f sysinit.target.wants/systemd-tmpfiles-setup.service sockets.target.wants/*udev* sockets.target.wants/*initctl*
echo ReadKMsg=no >> /etc/systemd/journald.conf
ln -sf /usr/lib/systemd/systemd /sbin/init
ln -s /usr/bin/containerd /usr/local/bin/
mkdir -p /opt/cni /etc/kubernetes/manifests
ln -s /usr/lib/cni /opt/cni/bin
"""
_UNITS = "systemctl enable kubelet containerd undo-mount-hacks; systemctl mask systemd-binfmt"


def docker_host() -> Path:
    """Return the root of `make node`'s guest, with Docker."""
    guest = disk.guest_root()

    def build(directory: Path) -> None:
        run_contained("cp", "--archive", guest, directory / "root")
        debian.run_inside(directory / "root", _DOCKER)

    return cached("kind-host", build, guest) / "root"


def node_base() -> Path:
    """Return a root like kind's base image: Debian's packages, and the scripts and units in kind's Go module."""

    def build(directory: Path) -> None:
        root = directory / "root"
        debian.copy_base(root)
        debian.run_inside(root, _NODE)
        files = _kind_module() / "images/base/files"
        for file in filter(Path.is_file, files.rglob("*")):
            target = root / file.relative_to(files)
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(file, target)
            target.chmod(0o755 if target.parent.name == "bin" else 0o644)
        debian.run_inside(root, f"{_UNITS}; ctr oci spec > /etc/containerd/cri-base.json")

    return cached("kind-node", build, debian.base(), tools.version("kind")) / "root"


def dependencies() -> Path:
    """Return a directory with the packages of the Dockerfile's lock files, for PYTHONPATH."""
    locks = [ROOT / "requirements.lock", ROOT / "requirements-build.lock"]

    def build(directory: Path) -> None:
        pip = tools.binary(f"python-{IMAGE_PYTHON}"), "-m", "pip", "install", "--require-hashes", "--only-binary=:all:"
        run_contained(*pip, f"--target={directory / 'packages'}", *(f"--requirement={lock}" for lock in locks))

    return cached("kind-dependencies", build, IMAGE_PYTHON, *(lock.read_text() for lock in locks)) / "packages"


def _kind_module() -> Path:
    require(shutil.which("go"), "the node image needs files of kind's Go module: put Go on PATH")
    command = ["go", "mod", "download", "-json", tools.TOOLS["kind"].package]
    result = subprocess.run(command, cwd=tools.TOOLS["kind"].module, capture_output=True, text=True, check=False)
    require(result.returncode == 0, f"go mod download failed:\n{result.stdout}{result.stderr}")
    return Path(json.loads(result.stdout)["Dir"])
