"""Models how kube-apiserver admits new pods and claims. The entry points are in `create`."""

from scheduler.simulate.admission.completion import admitted
from scheduler.simulate.admission.errors import AdmissionError

__all__ = ["AdmissionError", "admitted"]
