"""A long-lived engine decides as one that is built anew for each session."""

import json
from random import Random

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from msgspec.structs import asdict, replace

from scheduler.api.kinds import built_in
from scheduler.api.volcano import GROUP_NAME, TASK_SPEC
from scheduler.config.volcano.load import parse_conf
from scheduler.volcano.actions.screen import Screen
from scheduler.volcano.cache import JobCache
from scheduler.volcano.engine import Engine
from scheduler.volcano.kinds import POD_GROUPS, PRIORITY_CLASSES, QUEUES, RESOURCE_QUOTAS
from scheduler.volcano.model.resource import Resource
from tests.builders import node, pod, state
from tests.plugins.harness import handle

CLAIMS, VOLUMES = built_in("PersistentVolumeClaim", "PersistentVolume")
ACTIONS = (
    "enqueue, allocate, backfill",
    "allocate",
    "enqueue, allocate, preempt, reclaim, backfill",
    "enqueue, reclaim, allocate, backfill, preempt",
)
POLICIES = ({"name": "proportion"}, {"name": "capacity"}, {"name": "capacity", "enableHierarchy": True})
QUEUE_NAMES = ("default", "a", "b")
ZONE = "topology.kubernetes.io/zone"


class FirstOfEquals(Random):
    """Breaks ties in the same way however often it was used."""

    def randrange(self, *_):
        return 0


class History:
    """A small cluster that changes at random, with few kinds of gangs so that many are alike."""

    def __init__(self, random):
        self.random, self.state, self.pods, self.groups, self.now = random, state([]), {}, {}, 0
        first = [{"name": name} for name in ("priority", "gang", "conformance") if random.random() < 0.85]
        second = [{"name": name} for name in ("overcommit", "drf", "predicates") if random.random() < 0.7]
        second += [{"name": name} for name in ("resourcequota", "binpack") if random.random() < 0.3]
        sla = [{"name": "sla", "arguments": {"sla-waiting-time": "8s"}}] if random.random() < 0.2 else []
        tiers = [{"plugins": tier} for tier in (sla, first, [*second, random.choice(POLICIES)]) if tier]
        self.conf = parse_conf(json.dumps({"actions": random.choice(ACTIONS), "tiers": tiers}))
        self.cache = JobCache(self.state, "volcano")
        self.engine = self.engine_for(self.cache)
        self.templates = [self.template() for _ in range(3)]
        self.store(QUEUES, "root", status={"state": "Open"})
        for name in QUEUE_NAMES:
            self.store(QUEUES, name, status={"state": "Open"})
        for change in (self.set_priority, *[self.set_node] * 3, *[self.add_gang] * 6):
            change()

    def engine_for(self, cache):
        engine = Engine(self.conf, replace(handle(self.state), random=FirstOfEquals()), "volcano", cache)
        engine.clock = lambda: self.now
        return engine

    def rebuilt(self):
        """Return a new engine on a new cache."""
        self.cache.refresh()
        cache = JobCache(self.state, "volcano")
        for built in (each.build() for each in self.pods.values()):
            cache.set_pod(built, self.cache.tasks[built.metadata.uid].pod)
        cache.refresh()
        for key, job in cache.jobs.items():
            job.phase = self.cache.jobs[key].phase
        return self.engine_for(cache)

    def template(self):
        choice = self.random.choice
        roles = choice([("",), ("w",), ("w", "ps")])
        tasks = [(role, choice("0111222233"), choice(["", "", "", "zone", "port", "apart", "claim"])) for role in roles]
        members = [choice(tasks) for _ in range(self.random.randint(1, 3))]
        spec = {"minMember": len(members) + choice([0, 0, 0, 0, -1, 1])}
        spec |= choice([{}, {}, {"minResources": {"cpu": choice("1259")}}, {"minTaskMember": {"w": 1}}])
        return spec, members

    def store(self, kind, name, **fields):
        meta = {"name": name, "uid": name, "creationTimestamp": f"1970-01-01T00:00:0{len(name)}Z"}
        meta |= {"namespace": "default"} if kind.resource.namespaced else {}
        self.state.set_object(kind.key, kind.stored({"metadata": meta, **fields}))

    def put(self, builder):
        built = builder.build()
        self.pods[built.metadata.name], info = builder, self.state.info(built)
        if info.node_name:
            self.state.set_pod(info)
        self.cache.set_pod(built, info)

    def remove(self, name):
        uid = self.pods.pop(name).build().metadata.uid
        self.state.remove_pod(uid)
        self.cache.remove_pod(uid)

    def add_gang(self):
        name, choice = f"g{self.random.randrange(200)}", self.random.choice
        spec, members = choice(self.templates)
        spec = spec | {"queue": choice(["default", *QUEUE_NAMES]), "priorityClassName": choice(["", "", "high"])}
        self.groups[name] = {"spec": spec}
        self.store(POD_GROUPS, name, **self.groups[name])
        for index, (role, cpu, extra) in enumerate(members):
            member = pod(f"{name}-w-{index}").scheduler("volcano").label(gang=name)
            member = member.merge("metadata.annotations", {GROUP_NAME: name, TASK_SPEC: role})
            member = member if cpu == "0" else member.cpu(cpu)
            if extra == "zone":
                member = member.node_selector({ZONE: "x"})
            elif extra == "port":
                member = member.host_port(80)
            elif extra == "apart":
                term = {"labelSelector": {"matchLabels": {"gang": name}}, "topologyKey": ZONE}
                member = member.requires_pods(term, anti=True)
            elif extra == "claim":
                member = member.volume("data", persistentVolumeClaim={"claimName": choice("pq")})
            if member.build().metadata.name not in self.pods:
                self.put(member)

    def set_node(self):
        choice = self.random.choice
        built = node(f"n{choice('012')}").capacity(cpu=choice("2346")).zone(choice("xy"))
        self.state.set_node(choice([built, built, built, built.taint("busy")]).build())

    def set_queue(self):
        choice = self.random.choice
        spec = {"weight": choice([1, 3]), "parent": choice(["", "", "", "", "a", "gone"])}
        spec |= {field: {"cpu": choice("1248")} for field in ("capability", "deserved") if choice([True, False])}
        self.store(QUEUES, choice(QUEUE_NAMES), spec=spec, status={"state": choice(["Open"] * 5 + ["Closed"])})

    def remove_queue(self):
        self.state.remove_object(QUEUES.key, "", "b")

    def set_priority(self):
        self.store(PRIORITY_CLASSES, "high", value=self.random.choice([-5, 100]))

    def set_quota(self):
        self.store(RESOURCE_QUOTAS, "quota", status={"hard": {"cpu": self.random.choice("149")}})

    def toggle_claim(self):
        name = self.random.choice("pq")
        if self.state.objects.get(CLAIMS.key, "default", name):
            self.state.remove_object(CLAIMS.key, "default", name)
            return
        self.store(VOLUMES, name)
        meta = {"name": name, "namespace": "default", "annotations": {"pv.kubernetes.io/bind-completed": "yes"}}
        self.state.set_object(CLAIMS.key, CLAIMS.stored({"metadata": meta, "spec": {"volumeName": name}}))

    def remove_pod(self):
        bound = [name for name, builder in self.pods.items() if builder.get("spec.nodeName", "")]
        if names := self.random.choice([bound, bound, list(self.pods)]):
            self.remove(self.random.choice(names))

    def remove_gang(self):
        name = self.random.choice(list(self.groups) or ["none"])
        self.groups.pop(name, None)
        self.state.remove_object(POD_GROUPS.key, "default", name)
        for member in [key for key in self.pods if key.startswith(f"{name}-") and self.random.random() < 0.9]:
            self.remove(member)

    def dry_run(self):
        self.cache.refresh()
        for key, job in list(self.cache.jobs.items())[:1]:
            group = replace(job.group, spec=replace(job.group.spec, min_member=1, queue="a"))
            groups = [group] if job.name in self.groups else []
            self.engine.run_session(dry_run=True, groups=groups, diagnoses=0, focus=[key])

    def change(self):
        rare = [self.remove_queue, self.set_priority, self.set_quota, self.toggle_claim, self.dry_run]
        common = [self.add_gang, self.add_gang, self.remove_pod, self.remove_gang, self.set_node, self.set_queue]
        self.now += 1
        for _ in range(self.random.randrange(3)):
            self.random.choice(rare + common * 2)()

    def carry_out(self, result):
        """Apply a session's decisions, and write most of its statuses."""
        for bind in result.binds.values():
            self.put(self.pods[bind.pod.name].on(bind.node).set("status.phase", "Running"))
        for eviction in result.evictions.values():
            self.put(self.pods[eviction.pod.name].terminating())
        for job in result.jobs.values():
            if self.random.random() < 0.7:
                name, status = job.group.metadata.name, {"phase": job.phase, "running": self.now}
                self.store(POD_GROUPS, name, **self.groups[name], status=status)
                for task in job.waiting:
                    written = self.pods[task.pod.name].condition("PodScheduled", "False", task.reason)
                    self.put(written.nominated(task.nominated_node) if task.nominated_node else written)


def decisions(result):
    """Return what a session did, and everything it reports that is not a message."""
    placed = [[(key, one.node) for key, one in each.items()] for each in (result.binds, result.pipelined)]
    jobs = {
        key: (job.phase, job.group, job.counts, job.allocated, job.pending, [task.pod for task in job.waiting])
        for key, job in result.jobs.items()
    }
    skipped = {key: (job.group, job.message, set(job.pods)) for key, job in result.skipped.items()}
    queues = {name: asdict(queue) for name, queue in result.queues.items()}
    return placed, list(result.evictions), jobs, skipped, queues, dict(result.job_shares), result.errors


def replay(seed, steps=12):
    history = History(Random(seed))
    for _ in range(steps):
        diagnoses = history.random.choice([0, 0, 0, 1, None])
        expected, result = history.rebuilt().run_session(), history.engine.run_session(diagnoses=diagnoses)
        assert decisions(result) == decisions(expected)
        if diagnoses is None:
            assert (result.jobs, result.events) == (expected.jobs, expected.events)
        for name, queue in result.queues.items():
            assert queue.allocated.get("cpu") == Resource.total(
                job.allocated for job in result.jobs.values() if job.queue == name
            ).get("cpu")
        history.carry_out(result)
        history.change()


@settings(max_examples=40)
@given(st.integers(0, 2**32))
@example(971802)  # The hierarchy breaks for a group that was admitted without pods.
def test_sessions_that_skip_blocked_groups_equal_sessions_from_scratch(seed):
    replay(seed)


def test_a_wrong_proof_is_noticed(monkeypatch):
    monkeypatch.setattr(Screen, "_prove", lambda *_: True)
    with pytest.raises(AssertionError):
        list(map(replay, range(20)))
