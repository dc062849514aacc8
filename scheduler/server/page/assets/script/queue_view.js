// The queue view: counters, or a simulation's verdict, and then pending pods by cause.

import { el, fill, keep } from "./dom.js";
import { count, plural, podParts, span } from "./format.js";
import { due, figure, heading, names, notice, podLink, section } from "./parts.js";
import { href } from "./route.js";
import { apiPath } from "./source.js";
import { summaryParts } from "./summary.js";
import { helpButton } from "./why_not.js";

const QUEUES = {
  active: "active",
  backoff: "backing off",
  unschedulable: "unschedulable",
  gated: "gated",
  inFlight: "being scheduled",
  waitingOnPermit: "waiting on permit",
  binding: "binding",
};

/** The view of #/. */
export function queueView(root, _route, app) {
  const { simulated, notes } = app.source;
  const glance = el(simulated ? "div.summary" : "div.glance-numbers");
  const bar = el("div.queue-bar");
  const groups = el("div.groups");
  const headline = heading("", simulated ? "Result" : "Queue");
  const nothing = notice("No pending pods.");
  nothing.hidden = true;
  const waiting = el("div.waiting", { hidden: simulated }, bar, el("h2", {}, "Waiting, by cause"), nothing, groups);
  const failed = (error) => {
    waiting.hidden = false;
    nothing.hidden = false;
    nothing.textContent = error.message;
  };
  const showOverview = (data) => {
    app.known(data);
    fill(glance, numbers(data));
  };
  const showSummary = (data) => fill(glance, summaryParts({ ...data, notes: [...data.notes, ...notes] }));
  const overview = simulated ? app.poll("summary", showSummary, failed) : app.poll("overview", showOverview, failed);
  const pending = app.poll("pending", (data) => {
    nothing.textContent = "No pending pods: every pod has a node.";
    nothing.hidden = data.groups.length > 0;
    // An empty queue says nothing about lost pods or a blocked drain.
    waiting.hidden = simulated && data.groups.length === 0;
    fill(bar, queues(data.queues ?? {}));
    const stamp = ({ count: pods, cause, queues: where, attempts }) => JSON.stringify([pods, cause, where, attempts]);
    keep(groups, data.groups, (group) => `${group.shape} ${group.profile} ${group.cause}`, stamp, (group) => card(group, app));
  }, failed);
  const remarks = !simulated && notes.length > 0 ? section("Notes", el("ul.plain", {}, notes.map((note) => el("li", {}, note)))) : null;
  fill(root, headline, remarks, glance, waiting);
  if (simulated) app.title("Result");
  app.arrived();
  return () => {
    overview.end();
    pending.end();
  };
}

function numbers(data) {
  const counts = data.counts ?? {};
  const waiting = Object.values(data.queues ?? {}).reduce((sum, value) => sum + value, 0);
  return [
    figure(waiting, "waiting", { tone: "strong" }),
    figure(counts.Scheduled ?? 0, "scheduled", { to: href(["decisions"], { result: "Scheduled" }) }),
    figure(counts.Unschedulable ?? 0, "unschedulable attempts", { to: href(["decisions"], { result: "Unschedulable" }) }),
    figure(counts.Error ?? 0, "errors", { to: href(["decisions"], { result: "Error" }) }),
    figure(data.nodes, "nodes", { to: href(["cluster"]) }),
    figure(data.pods, "pods"),
  ];
}

function queues(sizes) {
  const given = Object.keys(QUEUES).filter((name) => (sizes[name] ?? 0) > 0);
  const total = given.reduce((sum, name) => sum + sizes[name], 0);
  if (total === 0) return null;
  const parts = given.map((name) => el(`span.queue-part.q-${name}`, { style: { "flex-grow": String(sizes[name]) } }));
  const labels = given.map((name) => el("li", {}, el(`span.dot.q-${name}`, { "aria-hidden": "true" }), `${count(sizes[name])} ${QUEUES[name]}`));
  return [el("div.queue-parts", { "aria-hidden": "true" }, parts), el("ul.queue-labels", {}, labels)];
}

function card(group, app) {
  const now = Date.now();
  const [namespace, name] = podParts(group.example);
  const where = Object.entries(group.queues ?? {}).filter(([, size]) => size > 0);
  const meta = [
    group.owner ? el("span", {}, group.owner) : null,
    group.profile ? el("span", {}, `profile ${group.profile}`) : null,
    el("span", {}, where.map(([queue, size]) => `${count(size)} ${QUEUES[queue] ?? queue}`).join(", ")),
    group.attempts ? el("span", {}, plural(group.attempts, "attempt")) : null,
    group.oldest ? el("span", {}, `oldest ${span((now - Date.parse(group.oldest)) / 1000)}`) : null,
    group.nextTry ? el("span", {}, "next retry ", due(group.nextTry, now)) : null,
  ];
  const pods = (group.pods ?? []).length > 0 ? group.pods : [group.example];
  return el(
    "article.group",
    { "aria-label": `${plural(group.count, "pod")}: ${group.cause}` },
    el("div.group-count", {}, count(group.count)),
    el(
      "div.group-body",
      {},
      el("p.cause", {}, group.cause),
      el("p.meta", {}, meta),
      el("p.small", {}, (group.plugins ?? []).map((plugin) => el("span.chip", {}, plugin)), " ", names(pods, podLink, 3)),
      helpButton(app.source, apiPath(["pods", namespace, name, "evaluation"]), app.announce),
    ),
  );
}
