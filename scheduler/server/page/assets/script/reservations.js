// The reservations of a pod or a node.

import { el } from "./dom.js";
import { groupLink } from "./group_parts.js";
import { due, names, nodeLink, podLink } from "./parts.js";

/** The pairs for `facts` that say which nodes are reserved for a pod or its gang. */
export function reservedNodes(reservations = [], now) {
  const line = (some) => {
    if (some.length === 0) return "";
    const last = some.reduce((one, other) => (other.until > one.until ? other : one));
    return [names(some.map(({ node }) => node), nodeLink), " ", terms(last, now)];
  };
  return [
    ["Reserved nodes", line(reservations.filter(({ inPlace }) => inPlace))],
    ["Waiting to reserve", line(reservations.filter(({ inPlace }) => !inPlace))],
  ];
}

/** The pairs for `facts` that say for whom a node is reserved. */
export function holders(reservations = [], now) {
  return reservations.map((one) => [one.inPlace ? "Reserved for" : "To be reserved for", [holder(one), " ", terms(one, now)]]);
}

function holder({ holder: name, isGang }) {
  if (!name) return "an unknown pod";
  return isGang ? ["PodGroup ", groupLink(name)] : podLink(name);
}

function terms({ cause, until, inPlace, scheduler }, now) {
  if (!until) return el("span.dim", {}, `(by ${scheduler ? `scheduler ${scheduler}` : "another scheduler"})`);
  return el("span.dim", {}, `(${cause}`, inPlace ? [", deadline ", due(until, now)] : null, ")");
}
