// The pod view: state and scheduling history.

import { decisionParts } from "./decision_view.js";
import { list, row } from "./decisions_view.js";
import { el, fill } from "./dom.js";
import { count } from "./format.js";
import { groupLink, groupPlacement } from "./group_parts.js";
import { ago, badge, due, facts, heading, nodeLink, notice, section } from "./parts.js";
import { reservedNodes } from "./reservations.js";
import { href } from "./route.js";
import { apiPath } from "./source.js";
import { queueHistory } from "./timeline.js";
import { helpButton } from "./why_not.js";

/** The view of #/pod/NAMESPACE/NAME. */
export function podView(root, { parts, query }, app) {
  const [, namespace, name] = parts;
  const cleanups = [];
  const clear = () => cleanups.splice(0).forEach((end) => end());
  const top = el("div");
  const rest = el("div");
  let latest = null;
  const poll = app.poll(
    apiPath(["pods", namespace, name]),
    (pod) => {
      fill(top, head(pod), pod.message ? el("p.message", {}, pod.message) : null, about(pod), pod.state === "Pending" ? now(app, namespace, name) : null);
      const id = `${pod.latest?.summary.id} ${pod.latest?.summary.time}`; // each leader numbers its own attempts
      if (id === latest && !inSession(pod)) return;
      // The latest decision is drawn once, so that polling does not disturb the reader.
      latest = id;
      clear();
      fill(rest, recorded(pod, query, app, cleanups), earlier(pod), events(pod));
    },
    (error) => {
      if (latest === null) fill(top, heading("Pod", `${namespace}/${name}`), notice(error.message, "warn"));
    },
  );
  fill(root, top, rest);
  app.title(`${namespace}/${name}`);
  fill(top, heading("Pod", `${namespace}/${name}`), notice("Loading the pod…"));
  app.arrived();
  return () => {
    poll.end();
    clear();
  };
}

/** Whether Volcano's sessions decide about the pod. They have no attempt IDs. */
function inSession(pod) {
  return pod.podGroupApi === "scheduling.volcano.sh";
}

function head(pod) {
  return el("div.title", {}, heading("Pod", pod.pod), badge(pod.state));
}

function about(pod) {
  const at = Date.now();
  return facts([
    ["Node", pod.node ? nodeLink(pod.node) : ""],
    ["Devices", (pod.devices ?? []).map(({ driver, pool, device }) => `${driver}/${pool}/${device}`).join(", ")],
    ["Pod group", pod.podGroup ? groupLink(pod.podGroup, pod.podGroupApi) : ""],
    ["Queue", pod.queue],
    ["Yielding to", pod.yieldsTo],
    ...reservedNodes(pod.reservations, at),
    ["Attempts", pod.attempts ? count(pod.attempts) : ""],
    ["Next retry", pod.nextTry ? due(pod.nextTry, at) : ""],
    ["Waiting on plugins", (pod.waitsFor ?? []).join(", ")],
    ["Priority", pod.priority ? count(pod.priority) : ""],
    ["Profile", pod.profile],
    ["Created", pod.created ? ago(pod.created, at) : ""],
    ["Added to the queue", pod.added ? ago(pod.added, at) : ""],
  ]);
}

function now(app, namespace, name) {
  return section("Now", helpButton(app.source, apiPath(["pods", namespace, name, "evaluation"]), app.announce));
}

function recorded(pod, query, app, cleanups) {
  if (pod.placement) return section("Placement", groupPlacement(pod.placement));
  if (inSession(pod) && pod.latest) return section("Latest session", el("p", {}, pod.latest.summary.message));
  if (!pod.latest) return notice(pod.state === "Unknown" ? "This pod is unknown to the scheduler." : "No attempt is on record.");
  const { id } = pod.latest.summary;
  const link = el("a", { href: href(["decision", id]) }, `decision ${id}`);
  const onSelect = (node) => app.go(href(["decision", id], { node }));
  const parts = decisionParts(pod.latest, query, app, cleanups, onSelect, { offerEvaluation: false });
  return el("div.recorded", {}, el("h2.divider", {}, "Latest attempt, as recorded: ", link), parts);
}

function earlier(pod) {
  const others = (pod.decisions ?? []).filter(({ id }) => id !== pod.latest?.summary.id);
  return others.length === 0 ? null : section("Earlier attempts", list(el("tbody", {}, others.map(row))));
}

function events(pod) {
  const known = pod.history ?? [];
  return known.length === 0 ? null : section("In the queue", queueHistory(known, Date.now()));
}
