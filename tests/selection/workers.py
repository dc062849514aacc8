"""A pytest plugin that makes `-n auto` run a small selection in one process, since each worker collects all tests."""

from __future__ import annotations

from itertools import islice

import pytest

#: The largest number of test files for which starting workers costs more than it saves.
SMALL = 30


@pytest.hookimpl(tryfirst=True)
def pytest_xdist_auto_num_workers(config: pytest.Config) -> int | None:
    """Return 0 for a small selection, and None to let xdist decide."""
    paths = {config.invocation_params.dir / argument.partition("::")[0] for argument in config.args}
    files = (file for path in paths for file in (path.rglob("test_*.py") if path.is_dir() else [path]))
    return 0 if config.option.keyword or len(list(islice(files, SMALL + 1))) <= SMALL else None
