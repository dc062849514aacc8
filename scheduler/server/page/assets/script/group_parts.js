// Components for pod groups and Volcano's queues.

import { el } from "./dom.js";
import { amount, count, percent, plural, podParts } from "./format.js";
import { commands, facts, names, nodeLink, notice, podLink, table } from "./parts.js";
import { href } from "./route.js";

const MEMBER_STATES = { NotTried: "Not tried" };

/** Renders a link to a pod group, given as namespace/name and the API group of its kind. */
export function groupLink(group, apiGroup) {
  return el("a.name", { href: href(["podgroup", ...podParts(group)], { apiGroup }) }, group);
}

/** Renders a QueueView's settings and its resources. */
export function queueDetails(queue) {
  const { deserved, allocated = {}, pending = {}, capability = {}, groups = {} } = queue;
  const rows = Object.keys({ ...deserved, ...allocated, ...pending, ...capability }).sort().map((resource) => {
    const values = [deserved && (deserved[resource] ?? 0), allocated[resource] ?? 0, pending[resource] ?? 0, capability[resource]];
    return [resource, ...values.map((value) => (value === undefined ? "–" : amount(resource, value)))];
  });
  const heads = ["Resource", ">Deserved", ">Allocated", ">Pending", ">Capability"];
  return [
    facts([
      ["State", queue.state],
      ["Parent", queue.parent],
      ["Weight", queue.weight],
      ["Share used", queue.share === undefined ? "" : percent(queue.share)],
      ["Groups", Object.entries(groups).map(([phase, size]) => `${count(size)} ${phase}`).join(", ") || "none"],
    ]),
    rows.length > 0 ? el("div.amounts", {}, table(`Resources of queue ${queue.name}`, heads, rows)) : null,
  ];
}

/** Renders a GroupPlacement: the scores of a member's node and the next best ones. */
export function groupPlacement({ feasible = 0, scores = {}, notes = [] }) {
  const plugins = Object.keys(Object.values(scores)[0] ?? {});
  const rows = Object.entries(scores).map(([node, byPlugin]) => {
    const points = plugins.map((plugin) => byPlugin[plugin] ?? 0);
    return [nodeLink(node), ...[points.reduce((sum, value) => sum + value, 0), ...points].map((value) => value.toFixed(2))];
  });
  return [
    el("p", {}, `${plural(feasible, "node")} fit when it was placed.`),
    rows.length > 0 && table("Scores of the best nodes", ["Node", ">Total", ...plugins.map((plugin) => `>${plugin}`)], rows),
    ...notes.map((note) => el("p", {}, note)),
  ];
}

/** Renders a GroupExplanation. */
export function groupExplanation(view) {
  const { sentence, blockers = [], members = [], queue, helps = [], tried = 0, notTried = [] } = view;
  const goal = view.member ? `place ${podParts(view.member)[1]}` : "admit it";
  const suggestions = [el("h3", {}, `What would ${goal}`), el("ul.helps", {}, helps.map((help) => el("li", {}, help.sentence, commands(help))))];
  return [
    el("p.sentence", {}, `${sentence}.`),
    blockers.map((blocker) => el("p", {}, blocker.plugin && el("span.chip", {}, blocker.plugin), " ", blocker.sentence)),
    (view.facts ?? []).map((fact) => el("p", {}, fact.endsWith(".") ? fact : `${fact}.`)),
    domainTable(view),
    helps.length > 0 ? suggestions : tried > 0 && notice(`None of the changes tried would ${goal} (${plural(tried, "dry run")}).`),
    notTried.map((text) => el("p.dim.small", {}, text)),
    members.map((some) => [
      el("h3", {}, `${MEMBER_STATES[some.state] ?? some.state}: ${plural(some.count, "pod")}`),
      some.reason && el("p", {}, some.reason),
      el("p.small", {}, names(some.pods, podLink, 4)),
    ]),
    queue && [el("h3", {}, `Queue ${queue.name}`), queueDetails(queue)],
  ];
}

function domainTable({ topologyKey, domains = [], domainCount = 0, minMember = 0 }) {
  if (domains.length === 0) return null;
  const rows = domains.map(({ name, nodes, fit, reason }) => [name, count(nodes), `${count(fit)} of ${count(minMember)}`, reason ?? "–"]);
  return [
    el("h3", {}, `Room by ${topologyKey}`),
    table(`Room by ${topologyKey}`, ["Domain", ">Nodes", ">Fit", "Next member"], rows),
    domainCount > rows.length && el("p.dim.small", {}, `and ${count(domainCount - rows.length)} more, in which no more fit`),
  ];
}
