"""Reads a cluster's Kubernetes version, selects the release that Berth emulates on it, and describes any skew."""

from __future__ import annotations

import asyncio
import logging
import re
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.client.auth import AuthError
from scheduler.client.errors import ApiError, TransportError
from scheduler.version import BASE_RELEASE, RELEASES, SCHEDULER_VERSIONS, Release, emulated_for, release_text

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.client.transport.session import Session
    from scheduler.explain.views import Overview

log = logging.getLogger(__name__)

_RELEASE: Final = re.compile(r"v?(\d{1,9})\.(\d{1,9})[!-~]{0,100}")
_TIMEOUT: Final = 10.0
_REFRESH_INTERVAL: Final = 60.0
_RETRIES_PER_INTERVAL: Final = 6


class ClusterVersion(msgspec.Struct, frozen=True):
    """The API server's version ("" if unknown) and a warning ("" if Berth emulates its minor release).

    `release` is the (major, minor) release that the server runs or emulates, or empty if unknown.
    """

    version: str = ""
    warning: str = ""
    release: Release = ()

    @property
    def clears_nomination_on_bind(self) -> bool:
        """Whether a bind clears `status.nominatedNodeName`: true from Kubernetes 1.35 on, and assumed if unknown."""
        return not self.release or self.release >= (1, 35)

    @property
    def is_unsupported(self) -> bool:
        """Whether the server is newer than every release whose API fields Berth knows."""
        return self.release > RELEASES[-1]

    def added_to(self, overview: Overview) -> Overview:
        """Return the overview with this version and warning, for the web UI and the commands."""
        return msgspec.structs.replace(
            overview,
            cluster_version=self.version,
            version_warning=self.warning,
            version_unsupported=self.is_unsupported,
        )


class _VersionInfo(msgspec.Struct, rename="camel"):
    git_version: str
    emulation_major: str = ""
    emulation_minor: str = ""


async def read_version(session: Session, emulated: Release = (), *, within: float = _TIMEOUT) -> ClusterVersion:
    """Read `/version` and compare minor releases. A failure becomes the warning and is not raised.

    `emulated` is the release that Berth emulates, or empty if it follows the server.
    """
    try:
        info = msgspec.json.decode(await session.request("GET", "/version", within=within), type=_VersionInfo)
        built = parse_release(info.git_version)
        release = parse_release(f"{info.emulation_major}.{info.emulation_minor}") if info.emulation_minor else built
    except (ApiError, TransportError, AuthError, msgspec.DecodeError, ValueError) as exc:
        ours = SCHEDULER_VERSIONS[emulated or BASE_RELEASE]
        return ClusterVersion(
            warning=f"The cluster's version could not be read ({exc}). "
            f"Berth decides as kube-scheduler {ours} does; other releases may choose other nodes."
        )
    emulated = emulated_for(release, emulated)
    if release == emulated:
        return ClusterVersion(info.git_version, release=release)
    emulation = "" if release == built else f" (emulating {release_text(release)})"
    return ClusterVersion(
        info.git_version,
        f"Version skew: the cluster runs Kubernetes {info.git_version}{emulation}, but Berth decides as "
        f"kube-scheduler {SCHEDULER_VERSIONS[emulated]} does. "
        + (unsupported_warning(release) or "The cluster's own kube-scheduler may choose other nodes."),
        release,
    )


def unsupported_warning(release: Release) -> str:
    """Return the warning for a release that is newer than Berth's inventory of API fields, and "" for any other."""
    if release <= RELEASES[-1]:
        return ""
    return (
        f"Kubernetes {release_text(release)} is not supported: Berth ignores all API fields that are newer than "
        f"{release_text(RELEASES[-1])}, so it may place pods wrongly. Upgrade Berth."
    )


def parse_release(version: str) -> Release:
    """Return (1, 34) for "v1.34.3-eks-1". Raises ValueError for anything that is not a version."""
    match = _RELEASE.fullmatch(version)
    if match is None:
        raise ValueError(f"{version[:40]!r} is not a version")
    return int(match[1]), int(match[2])


class VersionMonitor:
    """Keeps `current` up to date, because a control plane can be upgraded under a running scheduler.

    `release` is the release to emulate. Unless it is `pinned`, it follows the server, and each change calls
    `on_change`. The API servers of a cluster differ during an upgrade, so a change needs two reads that agree.
    """

    def __init__(self, pinned: Release = ()) -> None:
        self.current = ClusterVersion()
        self.pinned = pinned
        self.release = pinned or BASE_RELEASE
        self.on_change: Callable[[], object] = lambda: None

    async def run(self, session: Session, interval: float = _REFRESH_INTERVAL) -> None:
        """Poll the version until cancelled, and more often while it is unknown or a change is unconfirmed."""
        while True:
            is_settled = self.current.version and self._wanted(self.current) == self.release
            await asyncio.sleep(interval if is_settled else interval / _RETRIES_PER_INTERVAL)
            await self.refresh(session)

    async def ensure_known(self, session: Session, within: float = _TIMEOUT) -> None:
        """Read the version, unless an earlier read has succeeded."""
        if not self.current.version:
            await self.refresh(session, within)

    async def refresh(self, session: Session, within: float = _TIMEOUT) -> None:
        """Read the version once. A failed read keeps the last known version."""
        latest = await read_version(session, self.pinned, within=within)
        previous = self.current
        if latest.version or not previous.version:
            self.current = latest
        if not latest.version:
            return
        if latest != previous:
            # An older cluster is a supported place to run the scheduler, so it is not logged as a warning.
            level = logging.WARNING if latest.release > self._wanted(latest) else logging.INFO
            log.log(level, "%s", latest.warning or f"The cluster runs Kubernetes {latest.version}")
        wanted = self._wanted(latest)
        if wanted != self.release and (not previous.version or wanted == self._wanted(previous)):
            self.release = wanted
            self.on_change()

    def _wanted(self, version: ClusterVersion) -> Release:
        return emulated_for(version.release, self.pinned)
