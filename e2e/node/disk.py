"""The guest's kernel and disk: Debian with containerd, a kubelet and the base images."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import TYPE_CHECKING

from e2e import tools
from e2e.node import debian, images
from e2e.node.cache import cached
from e2e.node.host import run_contained
from e2e.node.machine import Machine, booted

if TYPE_CHECKING:
    from collections.abc import Mapping

_FILES = Path(__file__).with_name("guest")
INIT = _FILES / "init"
"""The boot script of every guest. It sources /services."""
_INSTALLED_AT = {
    "services": "services",
    "containerd.toml": "etc/containerd/config.toml",
    "pods.conflist": "etc/cni/net.d/pods.conflist",
    "kubelet.yaml": "etc/kubernetes/kubelet.yaml",
}
# The kernel is only unpacked. It has NVMe and ext4 built in, so it needs no initrd.
_SETUP = f"""
apt-get update
{debian.INSTALL} containerd runc containernetworking-plugins iptables iproute2 kmod procps qemu-guest-agent tini
kernel=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: linux-image-//p')
cd /tmp
apt-get download "linux-image-$kernel"
dpkg-deb --extract linux-image-*.deb kernel
mv kernel/boot/vmlinuz-* /vmlinuz
cp --archive kernel/usr/lib/modules /usr/lib/
depmod "$kernel"
rm -r kernel linux-image-*.deb
"""
_IDENTITY = {"etc/hosts": "127.0.0.1 localhost node\n", "etc/resolv.conf": "", "etc/machine-id": "1" * 32 + "\n"}


def guest_root() -> Path:
    """Return the root of a Debian with the guest's packages and kernel."""

    def build(directory: Path) -> None:
        debian.copy_base(directory / "root")
        debian.run_inside(directory / "root", _SETUP)

    return cached("guest", build, debian.base()) / "root"


def disk() -> Path:
    """Return a directory with ``vmlinuz`` and ``disk.img``. Building it boots the guest once, to import the images."""
    packages, stand_ins, kubelet = guest_root(), images.stand_ins(), tools.binary("kubelet-1.34")

    def build(directory: Path) -> None:
        root, archive = directory / "root", directory / "images.tar"
        run_contained("cp", "--archive", packages, root)
        shutil.copy(kubelet, root / "usr/local/bin")
        install(root, _FILES, _INSTALLED_AT)
        pack(root, directory)
        images.write_archive(stand_ins / "preloaded", archive)
        with booted(Machine(disk=directory, archive=archive, keep_writes=True), directory) as guest:
            guest.import_images()
            guest.run("sync")
        archive.unlink()

    files = [(_FILES / name).read_text() for name in _INSTALLED_AT]
    return cached("disk", build, packages, stand_ins, kubelet, files, INIT.read_text())


def install(root: Path, source: Path, paths: Mapping[str, str]) -> None:
    """Copy files of ``source`` into a tree. ``paths`` has the destination of each."""
    for name, path in paths.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source / name, root / path)


def pack(root: Path, directory: Path) -> None:
    """Turn a copy of ``guest_root()`` into ``vmlinuz`` and ``disk.img`` in ``directory``, and delete the copy."""
    shutil.copy(INIT, root)
    for path, text in _IDENTITY.items():
        (root / path).unlink(missing_ok=True)
        (root / path).write_text(text)
    shutil.move(root / "vmlinuz", directory)
    run_contained("mke2fs", "-q", "-t", "ext4", "-d", root, directory / "disk.img", "16G")
    shutil.rmtree(root)
