"""The QEMU guest: its command line, its life cycle, and commands in it."""

from __future__ import annotations

import base64
import json
import shutil
import socket
import tempfile
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, TextIO

from e2e.controlplane import Process, wait_until
from e2e.node.host import require

if TYPE_CHECKING:
    from collections.abc import Iterator

# These addresses exist only inside QEMU. The network is the Service range, so the Service "kubernetes" needs no proxy.
NETWORK = "10.0.0.0/24"
API_SERVICE = "10.0.0.1"
GATEWAY = "10.0.0.2"
ADDRESS = "10.0.0.15"
PATIENCE = 1800.0
"""Seconds for any one wait. Emulation on a busy host is slow."""
# norandmaps: QEMU can reuse translated code only at the same address.
# clearcpuid: under QEMU 7.2 the kernel has panicked with corrupt flags right after a cmpxchg16b.
_KERNEL_ARGUMENTS = (
    "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet mitigations=off tsc=reliable no_timer_check panic=-1"
    " norandmaps clearcpuid=cx16 init=/usr/bin/tini -- /init"
)


@dataclass(frozen=True, kw_only=True)
class Machine:
    """The configuration of a guest.

    ``disk`` is a directory with vmlinuz and disk.img, and ``archive`` is a file for /dev/vda. The ports are on the
    host's loopback interface; without them the guest has no connection at all. With ``count_instructions`` a busy
    guest's clock advances by a nanosecond per instruction, so its timeouts do not depend on the host's speed or load.
    """

    disk: Path
    archive: Path
    api_port: int | None = None
    kubelet_port: int | None = None
    keep_writes: bool = False
    memory_mib: int = 3072
    count_instructions: bool = False

    def arguments(self, agent: Path) -> list[str]:
        """Return QEMU's arguments. ``agent`` is the Unix socket for the guest agent. The console is standard output."""
        network = f"user,id=net,restrict=on,ipv6=off,net={NETWORK}"
        if self.kubelet_port:
            network += f",hostfwd=tcp:127.0.0.1:{self.kubelet_port}-{ADDRESS}:{self.kubelet_port}"
        if self.api_port:  # only the cmd: form serves more than one connection
            network += (
                f",guestfwd=tcp:{API_SERVICE}:443-cmd:socat -lf/dev/null - TCP:127.0.0.1:{self.api_port},,nodelay"
            )
        snapshot = "off" if self.keep_writes else "on"
        options = [
            ("-accel", "tcg,tb-size=1024"),
            ("-cpu", "Nehalem"),  # the oldest that NumPy supports
            ("-smp", "1"),  # on a busy host, a second CPU mostly waits for the first
            ("-m", str(self.memory_mib)),
            ("-display", "none"),
            ("-serial", "stdio"),
            ("-kernel", str(self.disk / "vmlinuz")),
            ("-append", _KERNEL_ARGUMENTS),
            ("-drive", f"id=root,if=none,format=raw,cache=unsafe,snapshot={snapshot},file={self.disk / 'disk.img'}"),
            ("-device", "nvme,drive=root,serial=root"),
            ("-drive", f"if=virtio,format=raw,readonly=on,file={self.archive}"),
            ("-netdev", network),
            ("-device", "virtio-net-pci,netdev=net,romfile="),
            ("-chardev", f"socket,id=agent,server=on,wait=off,path={agent}"),
            ("-device", "virtio-serial-pci"),
            ("-device", "virtserialport,chardev=agent,name=org.qemu.guest_agent.0"),
        ]
        if self.count_instructions:
            options.append(("-icount", "shift=0,sleep=on"))
        return ["-nodefaults", "-no-user-config", "-no-reboot", *(word for option in options for word in option)]


class Guest:
    """A running guest. Commands reach it through QEMU's guest agent, on a virtio serial port."""

    def __init__(self, qemu: Process, channel: TextIO) -> None:
        self.qemu = qemu
        self._channel = channel
        self._requests = 0

    def run(self, script: str, stdin: bytes = b"") -> str:
        """Run a bash script as root and return its output. Raises NodeError if it fails, and TimeoutError."""
        command = {"path": "/bin/bash", "arg": ["-ec", script], "capture-output": True}
        if stdin:
            command["input-data"] = base64.b64encode(stdin).decode()
        pid = self._call("guest-exec", command)["pid"]

        def result() -> dict[str, Any]:
            status = self._call("guest-exec-status", {"pid": pid})
            return status if status["exited"] else {}

        status = wait_until(f"the guest ran {script}", result, timeout=PATIENCE, interval=1)
        out, err = (base64.b64decode(status.get(key, "")).decode(errors="replace") for key in ("out-data", "err-data"))
        require(status.get("exitcode") == 0, f"in the guest, this failed: {script}\n{out}{err}")
        return out

    def import_images(self) -> None:
        """Import the machine's archive into containerd."""
        self.run("ctr --namespace k8s.io images import /dev/vda")

    def _call(self, command: str, arguments: dict[str, Any]) -> dict[str, Any]:
        self._requests += 1
        print(json.dumps({"execute": command, "arguments": arguments, "id": self._requests}), file=self._channel)
        self._channel.flush()
        while True:
            line = self._channel.readline()
            require(line, "the guest has stopped; see console.log")
            answer = json.loads(line)
            if answer.get("id") == self._requests:  # others answer requests that were interrupted
                require("return" in answer, f"the guest agent rejected {command}: {answer.get('error')}")
                return dict(answer["return"])


@contextmanager
def booted(machine: Machine, logs: Path) -> Iterator[Guest]:
    """Boot a guest, and kill it at the end. Its console goes to console.log in ``logs``. Raises ProcessError."""
    with tempfile.TemporaryDirectory(prefix="berth-node-") as private, socket.socket(socket.AF_UNIX) as agent:
        path = Path(private) / "agent"
        command = [shutil.which("qemu-system-x86_64") or "qemu-system-x86_64", *machine.arguments(path)]
        qemu = Process("qemu", command, logs / "console.log")
        try:
            qemu.wait_ready(lambda: b"guest ready" in qemu.log.read_bytes(), PATIENCE)
            agent.settimeout(PATIENCE)
            agent.connect(str(path))
            with agent.makefile("rw") as channel:
                yield Guest(qemu, channel)
        finally:
            qemu.kill()
