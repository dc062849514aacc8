"""Min-max scaling."""

import numpy as np
import pytest

from scheduler.contrib.scaling import min_max


@pytest.mark.parametrize(
    ("raw", "lowest", "expected"),
    [
        ([], 0, []),
        ([7, 7], 1, [1, 1]),
        ([-3, -2, 0], 0, [0, 33, 100]),
        ([0, 1, 2], 1, [1, 50, 100]),
        ([-(2**62), 0, 2**62], 0, [0, 50, 100]),
    ],
)
def test_scaling(raw, lowest, expected):
    assert min_max(np.array(raw, np.int64), lowest).tolist() == expected
