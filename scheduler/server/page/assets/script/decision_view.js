// The decision view: an attempt's result and its reason.

import { Scores, sentence } from "./decision_model.js";
import { el, fill } from "./dom.js";
import { clock, count, plural, podParts, seconds } from "./format.js";
import { HeatMap } from "./heat.js";
import { ago, badge, facts, heading, names, nodeLink, notice, podLink, section, table } from "./parts.js";
import { href, remember } from "./route.js";
import { apiPath } from "./source.js";
import { steps } from "./timeline.js";
import { verdict } from "./verdict.js";
import { helpButton } from "./why_not.js";

/** The view of #/decision/ID. */
export function decisionView(root, { parts, query }, app) {
  const cleanups = [];
  const controller = new AbortController();
  fill(root, notice("Reading the decision…"));
  app.source
    .get(apiPath(["decisions", parts[1]]), { signal: controller.signal })
    .then(({ data }) => {
      app.title(`${data.summary.pod} (decision ${data.summary.id})`);
      fill(root, head(data), decisionParts(data, query, app, cleanups, (node) => remember(parts, { ...query, node })));
      app.arrived();
    })
    .catch((error) => {
      if (!controller.signal.aborted) fill(root, heading("Decision", parts[1]), notice(error.message, "warn"));
    });
  return () => {
    controller.abort();
    for (const end of cleanups) end();
  };
}

function head({ summary }) {
  const to = summary.node ? [el("span.arrow", { "aria-label": "to" }, " → "), nodeLink(summary.node)] : null;
  return el("div.title", {}, heading(`Decision ${summary.id}`, podLink(summary.pod), to), badge(summary.result));
}

/** Renders the sections of a decision, for the decision view and the pod view. */
export function decisionParts(decision, query, app, cleanups, chosen, { offerEvaluation = true } = {}) {
  const { summary } = decision;
  const scores = new Scores(decision);
  return [
    el("p.sentence", {}, sentence(decision)),
    summary.message && summary.result !== "Scheduled" ? el("p.message", {}, summary.message) : null,
    decision.incomplete ? notice(`Incomplete record: ${decision.incomplete}`, "warn") : null,
    about(decision),
    noPart(decision),
    offerEvaluation && summary.result === "Unschedulable" ? help(summary, app) : null,
    el(
      "div.beside",
      {},
      scores.scored ? section("Winner and runner-up", verdict(decision, scores, query.node, chosen)) : null,
      rejectedSection(decision),
    ),
    scores.scored ? heatSection(decision, scores, app, cleanups) : null,
    preemption(decision.postFilter),
    (decision.steps ?? []).length > 0 ? section("Steps", steps(decision.steps)) : null,
  ];
}

function about({ summary, notEvaluated = 0, ties = [], reserved }) {
  const volumes = Object.entries(reserved?.volumes ?? {}).map(([claim, volume]) => `${claim}: ${volume}`);
  return facts([
    ["When", summary.time ? el("span", {}, clock(summary.time, { fine: true }), ", ", ago(summary.time, Date.now())) : ""],
    ["Attempt", summary.attempt ? count(summary.attempt) : ""],
    ["Profile", summary.profile],
    ["Duration", summary.seconds ? seconds(summary.seconds) : ""],
    ["Nodes", `${count(summary.feasible ?? 0)} fit of ${count(summary.evaluated ?? 0)} evaluated`],
    ["Not evaluated", notEvaluated > 0 ? plural(notEvaluated, "node") : ""],
    ["Tied nodes", ties.length > 1 ? names(ties, nodeLink, 4) : ""],
    ["Nominated", summary.nominatedNode ? nodeLink(summary.nominatedNode) : ""],
    ["Volumes", volumes.join(", ")],
  ]);
}

/** Lists the plugins that skipped this pod. */
function noPart({ skippedFilters = [], skippedScores = [] }) {
  const parts = [
    skippedFilters.length > 0 ? `filters: ${skippedFilters.join(", ")}` : "",
    skippedScores.length > 0 ? `scores: ${skippedScores.join(", ")}` : "",
  ].filter(Boolean);
  const many = new Set([...skippedFilters, ...skippedScores]).size;
  if (many === 0) return null;
  return el("details", {}, el("summary", {}, `${plural(many, "plugin")} skipped`), parts.join("; "));
}

function help(summary, app) {
  const [namespace, name] = podParts(summary.pod);
  return section("Now", helpButton(app.source, apiPath(["pods", namespace, name, "evaluation"]), app.announce));
}

function rejectedSection({ rejected = [], summary }) {
  if (rejected.length === 0) return null;
  const largest = [...rejected].sort((a, b) => b.nodes.length - a.nodes.length);
  const rows = largest.map(({ plugin, reasons, nodes, leftOut }) => [
    count(nodes.length),
    plugin,
    el("span", {}, reasons.join("; "), leftOut ? el("span.dim", {}, " (not evaluated)") : null),
    names(nodes, nodeLink, 3),
  ]);
  const total = rejected.reduce((sum, { nodes }) => sum + nodes.length, 0);
  const title = `Rejected: ${count(total)} of ${plural(summary.nodes ?? total, "node")}`;
  return section(title, table("Nodes that were rejected", [">Nodes", "By", "Reason", "Names"], rows));
}

function heatSection(decision, scores, app, cleanups) {
  const open = (node) => app.go(href(["node", node]));
  const map = new HeatMap(scores, { open, marked: decision.summary.node, announce: app.announce });
  cleanups.push(() => map.end());
  const find = el("input", { type: "search", placeholder: "find a node", "aria-label": "Find a node in the heat map", spellcheck: "false" });
  find.addEventListener("keydown", (event) => {
    if (event.key !== "Enter") return;
    const wanted = find.value.trim();
    const node = scores.rows.has(wanted) ? wanted : scores.names.find((name) => name.includes(wanted));
    if (node === undefined || !map.find(node)) app.announce(`${wanted} is not among the nodes that fit`);
  });
  const card = section(`Points of ${plural(scores.names.length, "node")} by plugin`, map.element);
  card.querySelector(".tools").prepend(find);
  return card;
}

function preemption(record) {
  if (!record) return null;
  const rows = (record.candidates ?? []).map(({ node, victims, pdbViolations }) => [
    nodeLink(node),
    names(victims, podLink, 4),
    count(pdbViolations ?? 0),
  ]);
  const gone = record.victims ?? [];
  return section(
    "Preemption",
    record.message ? el("p", {}, record.message) : null,
    record.nominatedNode ? el("p", {}, "Chosen: ", nodeLink(record.nominatedNode)) : null,
    gone.length > 0 ? el("p", {}, `${plural(gone.length, "victim")}: `, names(gone, podLink)) : null,
    rows.length > 0 ? table("Candidates", ["Node", "Victims", ">PDB violations"], rows) : null,
  );
}
