"""The version of Berth, and the Kubernetes releases whose kube-scheduler it reproduces."""

__version__ = "0.1.0"
KUBERNETES_VERSION = "v1.37.2"

Release = tuple[int, ...]
"""A minor release of Kubernetes, such as (1, 37)."""

BASE_RELEASE: Release = (1, 37)
"""The release of `KUBERNETES_VERSION`. Its rules also apply to older clusters, and to files that name no release."""
SCHEDULER_VERSIONS: dict[Release, str] = {BASE_RELEASE: KUBERNETES_VERSION, (1, 38): "v1.38.0-rc.0"}
"""The kube-scheduler that Berth is compared with in each release."""
RELEASES: tuple[Release, ...] = tuple(SCHEDULER_VERSIONS)
"""The releases that Berth can emulate, oldest first. It knows no API field that is newer than the last."""


def release_text(release: Release) -> str:
    """Return "1.37" for (1, 37)."""
    return ".".join(map(str, release))


def emulated_for(server: Release, pinned: Release = ()) -> Release:
    """Return the release that Berth emulates: `pinned`, or else the nearest to the server's, or the base if unknown."""
    return pinned or max((release for release in RELEASES if release <= server), default=BASE_RELEASE)
