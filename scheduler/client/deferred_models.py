"""Keeps kubernetes_asyncio from importing its generated API classes and models until one is used.

They are 800 modules and over 25 MiB, and the `__init__` files import them all. Berth and kopf need only four classes.
Those files therefore run late: when code, such as a plugin's, first asks the package for any other name.
"""

from __future__ import annotations

import sys
from importlib import import_module
from importlib.util import find_spec, module_from_spec
from typing import Any, Final

__all__ = ["defer_models"]

_ROOT: Final = "kubernetes_asyncio"
_CLIENT: Final = f"{_ROOT}.client"
_CLASSES: Final = {
    "ApiClient": f"{_CLIENT}.api_client",
    "Configuration": f"{_CLIENT}.configuration",
    "V1ObjectMeta": f"{_CLIENT}.models.v1_object_meta",
    "V1OwnerReference": f"{_CLIENT}.models.v1_owner_reference",
}
"""The modules that define the classes which the kubeconfig loader and kopf take from the client package."""


def defer_models() -> None:
    """Prepare the import of kubernetes_asyncio. Does nothing if it is imported already, or is not installed."""
    if _ROOT in sys.modules:
        return
    for name, classes in ((_ROOT, {}), (_CLIENT, _CLASSES), (f"{_CLIENT}.models", {})):
        if not _defer(name, classes):
            return


def _defer(name: str, classes: dict[str, str]) -> bool:
    """Register a package without running its `__init__`. Return False if it does not exist."""
    spec = find_spec(name)
    if spec is None or spec.loader is None:
        return False
    package, loader = module_from_spec(spec), spec.loader

    def load(attribute: str) -> Any:
        if attribute in classes and find_spec(classes[attribute]):
            return getattr(import_module(classes[attribute]), attribute)
        if find_spec(f"{name}.{attribute}"):
            return import_module(f"{name}.{attribute}")
        del vars(package)["__getattr__"]
        loader.exec_module(package)
        return getattr(package, attribute)

    vars(package)["__getattr__"] = load
    sys.modules[name] = package
    parent, _, child = name.rpartition(".")
    if parent:
        setattr(sys.modules[parent], child, package)
    return True
