"""Which requests concern a vendor's plugin that Berth skips."""

import pytest

from scheduler.config.volcano.load import parse_conf

REQUESTS = (
    "cpu", "example.com/input", "nvidia.com/gpu", "volcano.sh/gpu-mem.128Mi", "huawei.com/Ascend910",
    "huawei.com/npu-core", "cambricon.com/mlu370", "hygon.com/dcunum",
)  # fmt: skip


def conf(*names):
    return parse_conf(f"actions: allocate\ntiers: [{{plugins: {[{'name': name} for name in names]}}}]")


@pytest.mark.parametrize(
    ("plugin", "concerned"),
    [
        ("volcano-npu_v6.0.RC1_linux-x86_64", {"huawei.com/Ascend910", "huawei.com/npu-core"}),
        ("xgpu", {"nvidia.com/gpu", "volcano.sh/gpu-mem.128Mi"}),
        ("cce-gpu-topology-predicate", {"nvidia.com/gpu", "volcano.sh/gpu-mem.128Mi"}),
        ("cambricon-gpu", {"cambricon.com/mlu370"}),
        ("DCUShare", {"hygon.com/dcunum"}),
        ("nodelocalvolume", set()),
        ("input-locality", set()),
    ],
)
def test_a_plugin_concerns_only_its_vendors_resources(plugin, concerned):
    result = conf("gang", plugin)
    assert {name for name in REQUESTS if result.vendor_notice([name])} == concerned
    (warning,) = result.warnings
    assert ("vendor plugin" in warning) == bool(concerned)


def test_the_notice_names_each_plugin_and_resource_once():
    notice = conf("xgpu", "volcano-npu", "cce-gpu", "xgpu").vendor_notice(["nvidia.com/gpu", "cpu"])
    assert "plugin xgpu, cce-gpu of its Volcano conf. It only counts nvidia.com/gpu on each node" in notice
