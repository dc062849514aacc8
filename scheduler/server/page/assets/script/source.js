// Data sources: the scheduler's decisions API, or the responses embedded in a report.

import { podParts } from "./format.js";

/** The API of the server that serves the web UI. */
export class LiveSource {
  live = true;
  title = "";
  notes = [];
  simulated = false;

  /**
   * Returns the data and ETag of a path under /explain/v1/. `known` is the caller's cached ETag:
   * if it still matches, no data is returned. Throws SourceError.
   */
  async get(path, { known = "", signal } = {}) {
    const headers = known === "" ? {} : { "If-None-Match": known };
    let response;
    try {
      response = await fetch(`explain/v1/${path}`, { headers, signal, cache: "no-store", credentials: "same-origin" });
    } catch (error) {
      if (signal?.aborted) throw error;
      throw new SourceError(0, "The scheduler can't be reached.");
    }
    if (response.status === 304) return { unchanged: true, tag: known };
    if (!response.ok) throw new SourceError(response.status, await errorMessage(response));
    return { unchanged: false, tag: response.headers.get("ETag") ?? "", data: await response.json() };
  }
}

/** A report's embedded responses by path, decompressed on demand. */
export class ReportSource {
  live = false;
  #responses;

  constructor({ title, answers, notes }) {
    this.title = title;
    this.notes = notes;
    this.simulated = Object.hasOwn(answers, "summary");
    this.#responses = new Map(Object.entries(answers));
  }

  async get(path, { known = "" } = {}) {
    if (known !== "") return { unchanged: true, tag: known };
    const [quoted, query = ""] = path.split("?");
    const place = quoted.split("/").map(decodeURIComponent).join("/");
    if (place === "search") return { unchanged: false, tag: "report", data: await this.#found(new URLSearchParams(query)) };
    const apiGroup = new URLSearchParams(query).get("apiGroup");
    const data = await this.#read(apiGroup ? `${place}/${apiGroup}` : place);
    if (place === "decisions") return { unchanged: false, tag: "report", data: filtered(data, query) };
    return { unchanged: false, tag: "report", data: await this.#whole(place, data) };
  }

  async #read(place) {
    const packed = this.#responses.get(place);
    if (packed === undefined) throw new SourceError(404, place.endsWith("/evaluation") ? "This evaluation is not included in the report." : "Not included in this report.");
    return unpacked(packed);
  }

  /** Emulates the API's search on the report's pods and nodes. */
  async #found(query) {
    const [text, limit] = [query.get("text").toLowerCase(), Number(query.get("limit"))];
    const matching = (names, start) =>
      names.filter((name) => name.toLowerCase().includes(text)).sort((a, b) => start(b) - start(a) || (a < b ? -1 : 1));
    const places = [...this.#responses.keys()].filter((place) => !place.endsWith("/evaluation"));
    const below = (folder) => places.filter((place) => place.startsWith(folder)).map((place) => place.slice(folder.length));
    const pods = matching(below("pods/"), (pod) => pod.toLowerCase().startsWith(text) || podParts(pod)[1].toLowerCase().startsWith(text));
    const nodes = matching(below("nodes/"), (name) => name.toLowerCase().startsWith(text));
    const shown = pods.slice(0, limit).map(async (pod) => ({ ...(await this.#read(`pods/${pod}`)), pod }));
    return { pods: await Promise.all(shown), podCount: pods.length, nodes: nodes.slice(0, limit), nodeCount: nodes.length };
  }

  /** Adds a pod's latest decision, which the report stores only once. */
  async #whole(place, data) {
    const [latest] = data.decisions ?? [];
    if (!place.startsWith("pods/") || latest === undefined || data.latest) return data;
    return { ...data, latest: await this.#read(`decisions/${latest.id}`) };
  }
}

/** A failed request: the HTTP status (0 without a response) and a message for the user. */
export class SourceError extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** Returns this document's data source. */
export function sourceOf(text) {
  return text.trim() === "" ? new LiveSource() : new ReportSource(JSON.parse(text));
}

/** Builds an API path with a query, omitting empty parameters. */
export function apiPath(parts, query = {}) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== "");
  const place = parts.map(encodeURIComponent).join("/");
  return given.length === 0 ? place : `${place}?${new URLSearchParams(given)}`;
}

async function errorMessage(response) {
  const words = {
    401: "Your credentials were not accepted. Reopen the web UI with berth page.",
    403: "You may not read this. It requires the RBAC permission get on the non-resource URL /explain/v1/*.",
    404: "Not found, or no longer stored.",
    429: "Too many requests to the scheduler.",
    503: "The scheduler is temporarily unavailable.",
  };
  let body = {};
  try {
    body = JSON.parse(await response.text());
  } catch {
    // Not JSON: fall back to the status code.
  }
  return body.error || words[response.status] || `The scheduler responded with status ${response.status}.`;
}

async function unpacked(text) {
  const binary = atob(text);
  const packed = new Uint8Array(binary.length);
  for (let index = 0; index < binary.length; index += 1) packed[index] = binary.charCodeAt(index);
  const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"));
  return new Response(stream).json();
}

/** Emulates the API's decision filters on a complete list. */
function filtered(page, query) {
  const wanted = new URLSearchParams(query);
  const before = Number(wanted.get("before") ?? Infinity);
  const matching = page.items.filter(
    (item) =>
      item.id < before &&
      (!wanted.has("pod") || item.pod === wanted.get("pod")) &&
      (!wanted.has("node") || item.node === wanted.get("node")) &&
      (!wanted.has("namespace") || item.pod.startsWith(`${wanted.get("namespace")}/`)) &&
      (!wanted.has("result") || item.result === wanted.get("result")),
  );
  const items = matching.slice(0, Number(wanted.get("limit") ?? 100));
  return { items, before: items.length < matching.length ? items[items.length - 1].id : null };
}
