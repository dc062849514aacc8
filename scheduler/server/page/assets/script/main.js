// The web UI's entry point: routing and the services that views share.

import { Bar } from "./bar.js";
import { clusterView } from "./cluster_view.js";
import { decisionView } from "./decision_view.js";
import { decisionsView } from "./decisions_view.js";
import { el, fill } from "./dom.js";
import { helpDialog } from "./help.js";
import { nodeView } from "./node_view.js";
import { heading, notice } from "./parts.js";
import { podView } from "./pod_view.js";
import { Poll } from "./poll.js";
import { queueView } from "./queue_view.js";
import { parsed } from "./route.js";
import { Search } from "./search.js";
import { sourceOf } from "./source.js";
import { applyTheme } from "./theme.js";
import { hideTooltip } from "./tooltip.js";
import { podGroupView, queuesView } from "./volcano_view.js";

const VIEWS = {
  "": queueView,
  decisions: decisionsView,
  decision: decisionView,
  pod: podView,
  cluster: clusterView,
  node: nodeView,
  queues: queuesView,
  podgroup: podGroupView,
};
const WITHIN = { decision: "decisions", pod: "", node: "cluster", podgroup: "" };
const TITLES = { "": "Queue", decisions: "Decisions", cluster: "Cluster", queues: "Volcano queues" };
const NEEDS = { decision: 2, pod: 3, node: 2, podgroup: 3 };

const root = document.getElementById("main");
const announcer = document.getElementById("announce");
const skew = document.getElementById("skew");
const source = sourceOf(document.getElementById("data").textContent);
const help = helpDialog();
let leave = () => {};
let views = 0;

const app = {
  source,
  /** Polls an API path for a view. */
  poll: (path, onData, fail) => new Poll(source, path, onData, { fail, state: (name, wait) => bar.state(name, wait) }),
  /** Announces text to screen readers. */
  announce: (text) => {
    announcer.textContent = text;
  },
  go: (to) => {
    location.hash = to;
  },
  title: (text) => {
    document.title = text ? `${text} · Berth` : "Berth";
  },
  known: (overview) => {
    bar.about(overview);
    const warning = overview.versionWarning ?? "";
    if (skew.textContent !== warning) fill(skew, el("p", {}, warning));
    skew.hidden = warning === "";
  },
  /** Moves focus to a rendered view's heading, except on the initial page load. */
  arrived: () => {
    if (views > 1) root.querySelector("h1")?.focus({ preventScroll: true });
  },
};
const search = new Search(app);
const bar = new Bar(document.getElementById("bar"), {
  title: source.title,
  simulated: source.simulated,
  search: () => search.open(),
  help: () => help.showModal(),
});

function show() {
  const route = parsed(location.hash);
  const [name = ""] = route.parts;
  leave();
  views += 1;
  hideTooltip();
  const view = VIEWS[name];
  const complete = route.parts.length >= (NEEDS[name] ?? 0);
  bar.at(WITHIN[name] ?? name);
  app.title(TITLES[name]);
  scrollTo(0, 0);
  if (view === undefined || !complete) {
    fill(root, heading("", "Nothing here"), notice("There is no view at this address."), el("p", {}, el("a", { href: "#/" }, "Go to the queue")));
    leave = () => {};
  } else leave = view(root, route, app);
}

const KEYS = {
  "/": () => search.open(),
  "?": () => help.showModal(),
  1: () => app.go("#/"),
  2: () => app.go("#/decisions"),
  3: () => app.go("#/cluster"),
  p: () => root.querySelector("[data-key=p]")?.click(),
  t: () => bar.theme(),
};

document.addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open]")) return;
  // A field keeps the focus for one frame after its dialog closes. Keys pressed in that time are shortcuts.
  if (event.target.matches?.("input:not([type=radio], dialog *), select, textarea")) return;
  if (!Object.hasOwn(KEYS, event.key)) return;
  event.preventDefault();
  KEYS[event.key]();
});
document.querySelector(".skip").addEventListener("click", (event) => {
  event.preventDefault();
  root.focus();
});
addEventListener("hashchange", show);
applyTheme();
bar.state(source.live ? "live" : "report");
source.get("overview").then(({ data }) => app.known(data), () => {});
show();
