"""A pod with a claim, and interference with its writes."""

from scheduler.devices.usage import HOLDS
from tests.fakes.devices import DeviceRig, claim, gpus, user


def rig_with(count, **fields):
    rig = DeviceRig(n=gpus(count, **fields))
    rig.store(claim("p"))
    rig.put(user("p"))
    return rig


def once(rig, method, action):
    """Replace the first request with this method by `action(request, send)`."""

    async def intercept(request, send):
        if request.method != method:
            return await send(request)
        rig.writer.intercept = lambda request, send: send(request)
        return await action(request, send)

    rig.writer.intercept = intercept


def holds(rig):
    return list(rig.state.objects.all(HOLDS))
