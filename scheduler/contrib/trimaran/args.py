"""The plugins' arguments (scheduler-plugins, apis/config/v1 types.go and defaults.go)."""

from __future__ import annotations

import math
import re
from typing import Any, Final, Self
from urllib.parse import urlsplit

import msgspec
from msgspec.structs import force_setattr, replace

from scheduler import sdk
from scheduler.sdk.background import Secret
from scheduler.sdk.resources import QuantityError, milli_value

METRICS_SERVER: Final = "KubernetesMetricsServer"
PROMETHEUS: Final = "Prometheus"

_DEFAULT_TARGET: Final = 40
_DECIMAL: Final = re.compile(r"\+?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][+-]?[0-9]+)?")
_CREDENTIALS: Final = re.compile(r"^(\w+://)?.*@", re.DOTALL)


class MetricProvider(msgspec.Struct, frozen=True, rename="camel"):
    """Where load is read without a load-watcher. `address` and `token` become `Secret`s."""

    type: str = ""
    address: Any = None
    token: Any = None
    insecure_skip_verify: bool | None = None

    def __post_init__(self) -> None:
        force_setattr(self, "address", _address(self.address))
        if isinstance(self.token, str):
            force_setattr(self, "token", Secret(self.token.strip()) if self.token else None)
        elif not isinstance(self.token, Secret | None):
            raise ValueError("token must be a string")


class TrimaranArgs(sdk.PluginArgs, frozen=True):
    """The arguments that both plugins have. `watcher_address` becomes a `Secret`, and overrides the provider."""

    metric_provider: MetricProvider = msgspec.field(default_factory=MetricProvider)
    watcher_address: Any = None

    def __post_init__(self) -> None:
        force_setattr(self, "watcher_address", _address(self.watcher_address))

    def defaulted(self, gates: sdk.FeatureGates) -> Self:
        """Choose the metrics API unless a source is given. As upstream, Prometheus is not verified by default."""
        del gates
        provider = self.metric_provider
        if self.watcher_address is None and not provider.type:
            provider = replace(provider, type=METRICS_SERVER)
        if provider.type == PROMETHEUS and provider.insecure_skip_verify is None:
            provider = replace(provider, insecure_skip_verify=True)
        return replace(self, metric_provider=provider)

    def validate(self, path: str, gates: sdk.FeatureGates) -> list[sdk.FieldError]:
        """Check the source that is used."""
        del gates
        if self.watcher_address is not None:
            return _check_address(f"{path}.watcherAddress", self.watcher_address)
        provider, path = self.metric_provider, f"{path}.metricProvider"
        if provider.type == METRICS_SERVER:
            return []
        if provider.type == PROMETHEUS:
            return [] if provider.address is None else _check_address(f"{path}.address", provider.address)
        detail = f"must be {METRICS_SERVER} or {PROMETHEUS}"
        if provider.type == "SignalFx":
            detail = "Berth does not query SignalFx: run load-watcher with that provider, and set watcherAddress"
        return [sdk.invalid(f"{path}.type", provider.type, detail)]


class TargetLoadPackingArgs(TrimaranArgs, frozen=True):
    """`target_utilization` is a percentage of CPU capacity. The others predict the CPU use of a container."""

    default_requests: dict[str, Any] = msgspec.field(default_factory=lambda: {"cpu": "1"})
    default_requests_multiplier: str = "1.5"
    target_utilization: int = _DEFAULT_TARGET

    def defaulted(self, gates: sdk.FeatureGates) -> Self:
        """Also replace a target that is not positive."""
        target = self.target_utilization if self.target_utilization > 0 else _DEFAULT_TARGET
        return replace(super().defaulted(gates), target_utilization=target)

    def validate(self, path: str, gates: sdk.FeatureGates) -> list[sdk.FieldError]:
        """Also reject the values with which scores would leave the range from 0 to 100."""
        errors = super().validate(path, gates)
        if self.target_utilization > 100:
            errors.append(sdk.invalid(f"{path}.targetUtilization", self.target_utilization, "must be at most 100"))
        multiplier = self.default_requests_multiplier
        if not (_DECIMAL.fullmatch(multiplier) and math.isfinite(float(multiplier))):
            detail = 'must be a non-negative number, such as "1.5"'
            errors.append(sdk.invalid(f"{path}.defaultRequestsMultiplier", multiplier, detail))
        errors += [
            sdk.invalid(f"{path}.defaultRequests.{name}", amount, 'must be a non-negative quantity, such as "500m"')
            for name, amount in self.default_requests.items()
            if not _is_amount(amount)
        ]
        return errors


class LoadVariationRiskBalancingArgs(TrimaranArgs, frozen=True):
    """The risk of variation is `margin * deviation ** (1 / sensitivity)`."""

    safe_variance_margin: float = 1.0
    safe_variance_sensitivity: float = 1.0

    def defaulted(self, gates: sdk.FeatureGates) -> Self:
        """Also replace negative values."""
        margin, sensitivity = self.safe_variance_margin, self.safe_variance_sensitivity
        return replace(
            super().defaulted(gates),
            safe_variance_margin=1.0 if margin < 0 else margin,
            safe_variance_sensitivity=1.0 if sensitivity < 0 else sensitivity,
        )


def _address(given: object) -> Secret | None:
    """Wrap a URL so that it is shown without its user and password."""
    if isinstance(given, Secret | None):
        return given
    if not isinstance(given, str):
        raise ValueError("an address must be a string")
    return Secret(given, _CREDENTIALS.sub(r"\1", given)) if given else None


def _check_address(path: str, address: Secret) -> list[sdk.FieldError]:
    try:
        url = urlsplit(address.reveal())
        valid = url.scheme in ("http", "https") and bool(url.hostname) and url.port != 0
    except ValueError:
        valid = False
    return [] if valid else [sdk.invalid(path, str(address), "must be an http:// or https:// URL")]


def _is_amount(amount: object) -> bool:
    try:
        return milli_value(str(amount)) >= 0
    except QuantityError:
        return False
