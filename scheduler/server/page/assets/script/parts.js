// Small components that views share.

import { el } from "./dom.js";
import { count, podParts, relative } from "./format.js";
import { href } from "./route.js";

const RESULTS = {
  Scheduled: ["●", "good"],
  Unschedulable: ["▲", "warn"],
  Error: ["✕", "bad"],
  Gated: ["◌", "quiet"],
  Pending: ["▲", "warn"],
  Unknown: ["?", "quiet"],
  Deleted: ["◌", "quiet"],
  Evicted: ["▲", "warn"],
  Lost: ["✕", "bad"],
  NotCreated: ["✕", "bad"],
  NotStarted: ["✕", "bad"],
  Passed: ["✓", "good"],
  Failed: ["✕", "bad"],
};

/** Renders a result as an icon, a colour and a label. `failed` marks any result as a failure. */
export function badge(result, { failed = false } = {}) {
  const [sign, tone] = RESULTS[failed ? "Failed" : result] ?? ["·", "quiet"];
  return el(`span.badge.${tone}`, {}, el("span", { "aria-hidden": "true" }, `${sign} `), result);
}

export function podLink(pod) {
  const [namespace, name] = podParts(pod);
  return el("a.name", { href: href(["pod", namespace, name]) }, el("span.dim", {}, `${namespace}/`), name);
}

export function nodeLink(node) {
  return el("a.name", { href: href(["node", node]) }, node);
}

/** Renders a scheduled time. A time in the past is shown as due. */
export function due(time, now) {
  return Date.parse(time) <= now ? el("time", { datetime: time, title: time }, "due") : ago(time, now);
}

/** Renders a relative time, with the absolute time as its title. */
export function ago(time, now) {
  if (!time) return el("span.dim", {}, "–");
  return el("time", { datetime: time, title: time }, relative(time, now));
}

/** Renders a counter. `to` makes it a link, and `tone` ("strong" or "bad") colours it. */
export function figure(value, label, { to = "", tone = "" } = {}) {
  const inner = [el("span.figure", {}, count(value)), el("span.figure-label", {}, label)];
  return to ? el("a.figure-box", { href: to }, inner) : el(tone ? `div.figure-box.${tone}` : "div.figure-box", {}, inner);
}

/** Renders a section with a heading. */
export function section(title, ...children) {
  return el("section.card", {}, el("h2", {}, title), ...children);
}

/** Pairs of names and values; pairs without a value are left out. */
export function facts(pairs) {
  const given = pairs.filter(([, value]) => value !== "" && value !== null && value !== undefined && value !== false);
  return el("dl.facts", {}, given.map(([name, value]) => el("div", {}, el("dt", {}, name), el("dd", {}, value))));
}

/** Renders a table. `heads` are strings (a leading > aligns right); `rows` are lists of cell contents. */
export function table(label, heads, rows) {
  const right = heads.map((head) => head.startsWith(">"));
  const titles = heads.map((head, index) => el(right[index] ? "th.number" : "th", { scope: "col" }, head.replace(">", "")));
  const lines = rows.map((row) => {
    const cells = row.map((value, index) => {
      const props = { "data-label": heads[index].replace(">", "") };
      const tag = index === 0 ? "th" : "td";
      return el(right[index] ? `${tag}.number` : tag, index === 0 ? { scope: "row", ...props } : props, value);
    });
    return el("tr", {}, cells);
  });
  const head = el("thead", {}, el("tr", {}, titles));
  return el("div.scroll", { role: "region", tabindex: 0, "aria-label": label }, el("table", {}, head, el("tbody", {}, lines)));
}

/** Renders the first names of a long list, and the rest on demand. */
export function names(items, link, most = 8) {
  const first = el("span.names", {}, items.slice(0, most).map(link));
  if (items.length <= most) return first;
  const more = el("button.link", { type: "button" }, `and ${count(items.length - most)} more`);
  more.addEventListener("click", () => {
    // More than a thousand links would make the page slow.
    more.replaceWith(...items.slice(most, most + 1000).map(link));
  });
  first.append(more);
  return first;
}

/** Renders a share as a labelled bar. */
export function meter(share, label) {
  const bar = el("span.meter-fill", { style: { width: `${Math.max(0, Math.min(1, share)) * 100}%` } });
  return el("span.meter", { role: "img", "aria-label": label }, bar);
}

/** Renders a placeholder or error message. */
export function notice(text, tone = "") {
  return el(tone ? `p.notice.${tone}` : "p.notice", {}, text);
}

/** Renders a view's heading, which receives focus after navigation. */
export function heading(kind, ...children) {
  return el("h1", { tabindex: -1 }, kind ? el("span.kind", {}, kind) : null, ...children);
}

/** Renders the shell lines that apply a suggestion. */
export function commands(help) {
  return (help.commands ?? []).map((line) => el("code.command", {}, line));
}
