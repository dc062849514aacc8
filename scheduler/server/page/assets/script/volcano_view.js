// The views of Volcano's queues and of one pod group.

import { el, fill, keep } from "./dom.js";
import { count } from "./format.js";
import { groupExplanation, groupLink, queueDetails } from "./group_parts.js";
import { facts, heading, names, notice, section } from "./parts.js";
import { apiPath } from "./source.js";

/** The view of #/queues. */
export function queuesView(root, _route, app) {
  const message = el("div");
  const cards = el("div");
  const draw = ({ queues }) => {
    fill(message, queues.length === 0 && notice("There are no queues."));
    keep(cards, queues, ({ name }) => name, (queue) => JSON.stringify(queue), queueCard);
  };
  const poll = app.poll("queues", draw, (error) => fill(message, notice(error.message, "warn")));
  fill(root, heading("", "Volcano queues"), message, cards);
  app.arrived();
  return () => poll.end();
}

/** The view of #/podgroup/NAMESPACE/NAME. It does not poll, because each request takes many dry runs. */
export function podGroupView(root, { parts: [, namespace, name], query }, app) {
  const body = el("div", {}, notice("Trying changes…"));
  const again = el("button.quiet.evaluate-again", { type: "button", on: { click: load } }, "Evaluate again");
  async function load() {
    again.disabled = true;
    try {
      const { data } = await app.source.get(apiPath(["podgroups", namespace, name], { apiGroup: query.apiGroup }));
      const about = facts([["API group", data.apiGroup], ["Phase", data.phase], ["Minimum", data.minMember], ["Members that fit", count(data.fit ?? 0)]]);
      fill(body, about, section(data.result, groupExplanation(data)));
      app.announce(data.sentence);
    } catch (error) {
      fill(body, notice(error.message, "warn"));
    }
    again.disabled = false;
  }
  fill(root, heading("Pod group", `${namespace}/${name}`), body, app.source.live && again);
  app.title(`${namespace}/${name}`);
  app.arrived();
  load();
  return () => {};
}

function queueCard(queue) {
  return section(queue.name, queueDetails(queue), queue.waiting && el("p.small", {}, "Waiting: ", names(queue.waiting, (group) => groupLink(group, "scheduling.volcano.sh"), 4)));
}
