"""Explains a PodGroup of any kind from files or a cluster's objects, with the configuration that its kind needs."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec.structs import replace

from scheduler.api.decode import DecodeError
from scheduler.api.pod_groups import POD_GROUPS
from scheduler.api.type_names import COSCHEDULING_GANGS, KUBERNETES_GANGS, VOLCANO_GANGS
from scheduler.assembly.configuration import all_plugins
from scheduler.assembly.errors import ManifestError
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.explain.evaluate import Evaluator
from scheduler.explain.explanation import SIMULATED, explain
from scheduler.explain.groups import AmbiguousGroupError, GroupOptions
from scheduler.explain.pod_view import pod_view
from scheduler.explain.steps import in_one_go
from scheduler.framework.explain.wording import listed
from scheduler.simulate.advice.reruns import Reruns
from scheduler.simulate.gang_kinds import GROUP_KINDS, NEEDS, groups_of
from scheduler.simulate.inputs.declared import extra_kinds
from scheduler.simulate.pending_gangs import SimulatedGangs
from scheduler.simulate.volcano.inputs import with_volcano_kinds
from scheduler.simulate.volcano.local import LocalInput, simulation_of
from scheduler.simulate.whatif.scale import make_missing_pods
from scheduler.simulate.world import key_of
from scheduler.volcano.kinds import JOBS

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.explain.explanation import PodExplanation
    from scheduler.explain.views import GroupExplanation
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.world import Key
    from scheduler.version import Release

_GANG_GATES = ("GenericWorkload", "TopologyAwareWorkloadScheduling")
_COSCHEDULING = {
    "multiPoint": {"enabled": [{"name": "Coscheduling"}]},
    "queueSort": {"enabled": [{"name": "Coscheduling"}], "disabled": [{"name": "*"}]},
}


class GivenSettings(NamedTuple):
    """The settings that the user passed. `config` is a source and a document; it and `gates` are None if not given.

    `volcano` returns the conf for the pods of `volcano_name`, and is called only if the input has any, or
    if the user has passed a conf, as `has_conf` says.
    """

    config: tuple[str, Any] | None
    gates: FeatureGates | None
    volcano: Callable[[], VolcanoConf]
    volcano_name: str
    has_conf: bool = False


class LocalGangs:
    """Files, or the cluster of a kubeconfig and a context, or both. Methods raise ManifestError or ConfigError.

    `note` receives remarks on the input, and each setting that was assumed. `emulated` overrides the input's release.
    """

    def __init__(
        self,
        given: GivenSettings,
        *,
        paths: Sequence[str] = (),
        cluster: tuple[str, str] | None = None,
        note: Callable[[str], object] = lambda _text: None,
        emulated: Release = (),
    ) -> None:
        self._note, self._replay = note, bool(paths)
        self._input = LocalInput(paths, cluster, note, emulated)
        if (included := self._input.manifests.config) is not None and given.config is not None:
            raise ManifestError(f"{included[0]}: the input has a KubeSchedulerConfiguration, so omit --config")
        release = self._input.release
        self._given = given._replace(config=given.config or included, gates=given.gates and given.gates.at(release))
        gates = self._given.gates or FeatureGates(dict.fromkeys(_GANG_GATES, True), release)
        kinds = extra_kinds([(self._config(gates), "")], all_plugins(), gates)
        self._watched = {kind.key for kind in kinds}
        declared = {kind.key: kind for kind in (*GROUP_KINDS.values(), *kinds)}
        confs = [given.volcano()] if given.has_conf else []
        self._world = self._input.world(with_volcano_kinds([*declared.values()], confs), given.volcano_name, confs)
        self._defined = {api: set(self._world.of(kind.resource.type)) for api, kind in GROUP_KINDS.items()}
        self._defined[VOLCANO_GANGS] |= set(self._world.of(JOBS.resource.type))
        self._schedulers: dict[str, dict[Key, str]] = {api: {} for api in GROUP_KINDS}
        """By API group, the groups that pods refer to, with the scheduler of their members."""
        for pod in sorted(self._world.pods.values(), key=lambda pod: not pod.spec.node_name):
            for api, name in groups_of(pod).items():
                self._schedulers[api][key_of(pod)[0], name] = pod.spec.scheduler_name

    def group(self, namespace: str, name: str, api_group: str = "") -> GroupExplanation:
        """Explain a group. Raises AmbiguousGroupError if several kinds have its name and `api_group` is empty."""
        key = namespace, name
        wanted = [api for api in GROUP_KINDS if api_group in ("", api)]
        found = [api for api in wanted if key in self._defined[api]]
        found = found or [api for api in wanted if key in self._schedulers[api]]
        if found[1:]:
            raise AmbiguousGroupError("/".join(key), found)
        # Volcano's controller creates groups for pods that name none.
        found = found or [api for api in wanted if api == VOLCANO_GANGS and self._has(api)]
        view = self._start(found[0], key)[1].group("/".join(key)) if found else None
        if view is None and found == [VOLCANO_GANGS] and key in self._defined[VOLCANO_GANGS]:
            raise ManifestError(
                f"scheduler {self._given.volcano_name} has no PodGroup {namespace}/{name}: "
                "if its pods name another scheduler, pass that as --volcano-scheduler-name"
            )
        if view is None:
            known = listed(sorted({"/".join(one) for api in wanted for one in self._defined[api]}))
            raise ManifestError(f"the input has no PodGroup {namespace}/{name}; it has {known}")
        return replace(view, source=SIMULATED)

    def member(self, namespace: str, name: str) -> PodExplanation | None:
        """Explain a pending pod of an ordinary profile through its gang. Return None if it is not in one."""
        pod = self._world.pods.get((namespace, name))
        for api, group in groups_of(pod).items() if pod is not None else ():
            if api != VOLCANO_GANGS and self._may_enable(api):
                simulation, gangs = self._start(api, (namespace, group))
                info = simulation.scheduler.unscheduled.find(namespace, name)
                if info is not None and gangs.explainer.explains(info):
                    evaluation = in_one_go(gangs.explainer.evaluate(info))
                    evaluation = Evaluator(simulation.scheduler).with_pod_fields(evaluation, info)
                    # The pod's queue history comes from this simulation, not from the real cluster, so drop it.
                    view = replace(
                        pod_view(simulation.scheduler, None, namespace, name), history=(), added="", queue=""
                    )
                    view = replace(view, pod_group=f"{namespace}/{group}", pod_group_api=api)
                    return explain(view, time=evaluation.time, evaluation=evaluation, source=SIMULATED)
        return None

    def _start(self, api_group: str, key: Key) -> tuple[Simulation, SimulatedGangs]:
        """Return a simulation that has not run and schedules all of the input's kinds of gang, and the explainer."""
        given, kind = self._given, GROUP_KINDS[api_group]
        try:
            kind.read(self._world.of(kind.resource.type).get(key))
        except DecodeError as exc:
            raise ManifestError(str(exc)) from exc
        members = self._schedulers[api_group].get(key, "") if api_group != VOLCANO_GANGS else ""
        gates = given.gates or self._assumed_gates()
        config = self._config(gates, members, coscheduling=self._has(COSCHEDULING_GANGS))
        names = [profile.scheduler_name for profile in config.profiles]
        is_foreign = bool(members) and members not in names
        if is_foreign:
            self._note(f"No profile has the schedulerName {members}: assuming profile {names[0]} for all pending pods.")
        conf = given.volcano() if self._has(VOLCANO_GANGS) and members != given.volcano_name else None
        takes_all = given.config is None or is_foreign
        build = partial(simulation_of, config, gates, conf, given.volcano_name, takes_all=takes_all)
        owner = given.volcano_name if api_group == VOLCANO_GANGS else members
        simulation = self._input.prepared(build, self._world, owner, names)
        if api_group not in simulation.scheduler.group_schedulers:
            raise ManifestError(f"PodGroup {'/'.join(key)} is of {api_group}, which needs {NEEDS[api_group]}")
        # A cluster's waiting pods have been tried, and its changes are not edits of an input.
        reruns = Reruns(self._world, self._input.given, make_missing_pods, build) if self._replay else None
        return simulation, SimulatedGangs(simulation, api_group, GroupOptions(replay=self._replay), reruns)

    def _may_enable(self, api_group: str) -> bool:
        """Return whether the given settings schedule a kind of gang, or leave that open."""
        if api_group == KUBERNETES_GANGS:
            return self._given.gates is None or self._given.gates.enabled(_GANG_GATES[0])
        return self._given.config is None or GROUP_KINDS[api_group].key in self._watched

    def _has(self, api_group: str) -> bool:
        """Return whether the input has gangs of a kind."""
        if self._defined[api_group] or self._schedulers[api_group]:
            return True
        pods = self._world.pods.values() if api_group == VOLCANO_GANGS else ()
        return any(pod.spec.scheduler_name == self._given.volcano_name for pod in pods)

    def _assumed_gates(self) -> FeatureGates:
        if not self._has(KUBERNETES_GANGS):
            return FeatureGates(release=self._input.release)
        groups = map(POD_GROUPS.read, self._world.of(POD_GROUPS.resource.type).values())
        names = _GANG_GATES[: 1 + any(group.topology_key for group in groups)]
        flag = ",".join(f"{name}=true" for name in names)
        self._note(f"Assuming --feature-gates {flag} for the PodGroups of {KUBERNETES_GANGS}.")
        return FeatureGates(dict.fromkeys(names, True), self._input.release)

    def _config(self, gates: FeatureGates, name: str = "", *, coscheduling: bool = False) -> KubeSchedulerConfiguration:
        """Return the given configuration, or else the default profile under the scheduler name `name`."""
        profile: dict[str, Any] = {"schedulerName": name} if name else {}
        if coscheduling and self._given.config is None:
            profile["plugins"] = _COSCHEDULING
            self._note(
                "Assuming the default profile with the plugin Coscheduling: pass --config FILE if yours differs."
            )
        default = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
        source, document = self._given.config or ("", {**default, "profiles": [profile]})
        return load_config(document, source=source, known_plugins=all_plugins(), feature_gates=gates)
