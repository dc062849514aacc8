"""A writer whose evictions fail."""

from scheduler.client.errors import ApiError
from scheduler.client.memory import MemoryWriter

POLICY = "ValidatingAdmissionPolicy 'no-deletes'"
DENIED = ApiError(
    403, "Forbidden", f"pods \"kept\" is forbidden: {POLICY} with binding 'b' denied request: ask payroll"
)


class Refusing(MemoryWriter):
    """Raises `errors[step, pod name]` for the steps mark, unmark and delete. The `applied` ones take effect first."""

    def __init__(self, cluster):
        super().__init__(cluster)
        self.errors, self.applied, self.calls = {}, set(), []

    async def set_pod_condition(self, namespace, name, uid, condition, *, present=()):
        step = "mark" if condition.status == "True" else "unmark"
        return self._write(step, name, lambda: self._cluster.set_pod_condition(namespace, name, uid, condition))

    async def delete_pod(self, namespace, name, uid):
        return self._write("delete", name, lambda: self._cluster.delete_pod(namespace, name, uid))

    def _write(self, step, name, write):
        self.calls.append((step, name))
        if (step, name) not in self.errors:
            return write()
        if step in self.applied:
            write()
        raise self.errors[step, name]


def is_marked(pod):
    return any((one.type, one.status) == ("DisruptionTarget", "True") for one in pod.status.conditions)
