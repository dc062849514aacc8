"""Detects version skew between a cluster and the kube-scheduler release that Berth reproduces."""

from __future__ import annotations

import asyncio
import logging
import re
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.client.auth import AuthError
from scheduler.client.errors import ApiError, TransportError
from scheduler.version import KUBERNETES_VERSION

if TYPE_CHECKING:
    from scheduler.client.transport.session import Session
    from scheduler.explain.views import Overview

log = logging.getLogger(__name__)

_RELEASE: Final = re.compile(r"v?(\d{1,9}\.\d{1,9})[!-~]{0,100}")
_TIMEOUT: Final = 10.0
_REFRESH_INTERVAL: Final = 60.0


class ClusterVersion(msgspec.Struct, frozen=True):
    """The API server's version ("" if unknown) and a warning ("" if its minor release is Berth's).

    `release` is the (major, minor) release that the server runs or emulates, or empty if unknown.
    """

    version: str = ""
    warning: str = ""
    release: tuple[int, ...] = ()

    @property
    def clears_nomination_on_bind(self) -> bool:
        """Whether a bind clears `status.nominatedNodeName`: true from Kubernetes 1.35 on, and assumed if unknown."""
        return not self.release or self.release >= (1, 35)

    def added_to(self, overview: Overview) -> Overview:
        """Return the overview with this version and warning, for the web UI."""
        return msgspec.structs.replace(overview, cluster_version=self.version, version_warning=self.warning)


class _VersionInfo(msgspec.Struct, rename="camel"):
    git_version: str
    emulation_major: str = ""
    emulation_minor: str = ""


async def read_version(session: Session) -> ClusterVersion:
    """Read `/version` and compare minor releases. A failure becomes the warning and is not raised."""
    try:
        info = msgspec.json.decode(await session.request("GET", "/version", within=_TIMEOUT), type=_VersionInfo)
        release = _minor_release(info.git_version)
        effective = (
            _minor_release(f"{info.emulation_major}.{info.emulation_minor}") if info.emulation_minor else release
        )
    except (ApiError, TransportError, AuthError, msgspec.DecodeError, ValueError) as exc:
        return ClusterVersion(
            warning=f"The cluster's version could not be read ({exc}). "
            f"Berth decides as kube-scheduler {KUBERNETES_VERSION} does; other releases may choose other nodes."
        )
    numbers = tuple(map(int, effective.split(".")))
    if effective == _minor_release(KUBERNETES_VERSION):
        return ClusterVersion(info.git_version, release=numbers)
    emulation = "" if effective == release else f" (emulating {effective})"
    return ClusterVersion(
        info.git_version,
        f"Version skew: the cluster runs Kubernetes {info.git_version}{emulation}, but Berth decides as "
        f"kube-scheduler {KUBERNETES_VERSION} does. The cluster's own kube-scheduler may choose other nodes.",
        numbers,
    )


def _minor_release(version: str) -> str:
    """Return "1.34" for "v1.34.3-eks-1". Raises ValueError for anything that is not a version."""
    match = _RELEASE.fullmatch(version)
    if match is None:
        raise ValueError(f"{version[:40]!r} is not a version")
    return match[1]


class VersionMonitor:
    """Keeps `current` up to date, because a control plane can be upgraded under a running scheduler."""

    def __init__(self) -> None:
        self.current = ClusterVersion()

    async def run(self, session: Session, interval: float = _REFRESH_INTERVAL) -> None:
        """Poll the version until cancelled. A failed read keeps the last known version."""
        while True:
            latest = await read_version(session)
            if latest.version and latest != self.current:
                # Skew is a supported way to run the scheduler, so it is not logged as a warning.
                log.info("%s", latest.warning or f"The cluster runs Kubernetes {latest.version}")
            if latest.version or not self.current.version:
                self.current = latest
            await asyncio.sleep(interval)
