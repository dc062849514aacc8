"""Scores nodes by measured load (scheduler-plugins, pkg/trimaran). See docs/load-aware.md."""

from scheduler.contrib.trimaran.args import LoadVariationRiskBalancingArgs, TargetLoadPackingArgs
from scheduler.contrib.trimaran.risk_balancing import LoadVariationRiskBalancing
from scheduler.contrib.trimaran.target_load import TargetLoadPacking

__all__ = [
    "LoadVariationRiskBalancing",
    "LoadVariationRiskBalancingArgs",
    "TargetLoadPacking",
    "TargetLoadPackingArgs",
]
