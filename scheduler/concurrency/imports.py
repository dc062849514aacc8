"""Imports a large library in a running process without blocking the event loop."""

from __future__ import annotations

import asyncio
from importlib import import_module


async def import_in_thread(name: str) -> None:
    """Import a module in another thread. Raises ImportError, whatever the module raised.

    Under a CPU limit an import can take longer than the renew deadline. The interpreter switches threads every few
    milliseconds, so the loop keeps renewing the lease and scheduling meanwhile.
    """
    try:
        await asyncio.to_thread(import_module, name)
    except Exception as exc:
        raise ImportError(f"cannot import {name}: {type(exc).__name__}: {exc}", name=name) from exc
