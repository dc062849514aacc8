"""Device selectors: CEL expressions in Kubernetes' environment, evaluated by cel-cpp (`cel-expr-python`).

Source: k8s.io/dynamic-resource-allocation/cel/compile.go.
"""

from scheduler.devices.cel.errors import CompileError, EvaluationError
from scheduler.devices.cel.selector import Selector, compile_selector

__all__ = ["CompileError", "EvaluationError", "Selector", "compile_selector"]
