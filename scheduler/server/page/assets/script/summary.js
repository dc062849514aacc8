// The opening section of a simulation's report: the verdict, then the failures, then everything else worth knowing.

import { el } from "./dom.js";
import { count } from "./format.js";
import { badge, figure, names, podLink, section, table } from "./parts.js";

const SHOWN = 10;

/** Renders a summary (scheduler/simulate/report_summary.py). Empty sections are left out. */
export function summaryParts(summary) {
  const failures = [...summary.failures.map((each) => () => failure(each)), ...summary.failedPods.map((each) => () => failedPods(each))];
  const texts = (items) => items.map((text) => () => el("li", {}, text));
  return [
    banner(summary),
    listCard("Failures", failures, ".failures"),
    summary.shortWorkloads.length > 0 ? workloads(summary.shortWorkloads) : null,
    listCard("Not simulated", summary.notSimulated.map((each) => () => el("li", {}, finding(each)))),
    listCard("Notes", texts(summary.notes)),
    listCard("What-if changes", texts(summary.changes)),
    el("div.glance-numbers", {}, counters(summary)),
  ];
}

/** Counts the failures: each finding, and each other pod without a node. */
function failureCount({ failures, failedPods: groups }) {
  return groups.reduce((sum, { pods }) => sum + pods.length, failures.length);
}

function headline(summary) {
  if (failureCount(summary) > 0) return ["bad", "✕", "The end state has failures"];
  if (!summary.verdict.ok) return ["bad", "✕", "A check failed"];
  if (summary.shortWorkloads.length > 0) return ["warn", "▲", "No failures, but replicas are missing"];
  if (summary.notSimulated.length > 0) return ["warn", "▲", "No failures in what was simulated"];
  return ["good", "✓", "The end state is fine"];
}

function banner(summary) {
  const [tone, sign, title] = headline(summary);
  const checks = summary.verdict.checks.map(({ check, passed, reason }) =>
    el("li", {}, badge(passed ? "Passed" : "Failed"), " ", el("code", {}, check), reason ? `: ${reason}` : ""),
  );
  return el(
    `section.outcome.${tone}`,
    {},
    el("h2", {}, el("span", { "aria-hidden": "true" }, `${sign} `), title),
    failureCount(summary) === 0 ? el("p", {}, summary.verdict.summary) : null,
    checks.length > 0 ? el("ul.checks", { "aria-label": "Checks" }, checks) : null,
  );
}

function finding({ subject, message }) {
  return subject ? [el("strong", {}, subject), `: ${message}`] : message;
}

function failure(each) {
  return el("li", {}, badge(each.kind, { failed: true }), el("p", {}, finding(each)));
}

function failedPods({ status, message, pods }) {
  return el("li", {}, badge(status, { failed: true }), el("div", {}, names(pods, podLink, 3), el("p", {}, message)));
}

/** Renders a list of the first items, and the rest on demand. Each item is a function that renders it. */
function listCard(title, items, classes = "") {
  if (items.length === 0) return null;
  const list = el(classes ? "ul" : "ul.plain", {}, items.slice(0, SHOWN).map((item) => item()));
  const rest = showAll(items.length, () => items.slice(SHOWN).forEach((item) => list.append(item())));
  return el(`section.card${classes}`, {}, el("h2", {}, title), list, rest);
}

function workloads(short) {
  const render = (items) => {
    const rows = items.map(({ workload, available, desired }) => [workload, count(available), count(desired)]);
    return table("Workloads that are short of replicas", ["Workload", ">Available", ">Desired"], rows);
  };
  const first = render(short.slice(0, SHOWN));
  return section("Short of replicas", first, showAll(short.length, () => first.replaceWith(render(short))));
}

function showAll(total, expand) {
  if (total <= SHOWN) return null;
  const button = el("button.link", { type: "button" }, `Show all ${count(total)}`);
  button.addEventListener("click", () => {
    expand();
    button.remove();
  });
  return button;
}

function counters(summary) {
  const counter = (value, one, many, tone = "") => figure(value, value === 1 ? one : many, { tone: value > 0 ? tone : "" });
  const failed = summary.verdict.checks.filter(({ passed }) => !passed).length;
  const { Scheduled: scheduled = 0, Gated: gated = 0 } = summary.statuses;
  return [
    counter(failureCount(summary), "failure", "failures", "bad"),
    failed > 0 ? counter(failed, "failed check", "failed checks", "bad") : null,
    counter(summary.shortWorkloads.length, "workload short of replicas", "workloads short of replicas", "strong"),
    counter(summary.notSimulated.length + summary.failures.filter(({ hidesPods }) => hidesPods).length, "item not simulated", "items not simulated", "strong"),
    counter(scheduled, "pod scheduled", "pods scheduled"),
    gated > 0 ? counter(gated, "pod gated", "pods gated") : null,
  ];
}
