// Routing. The route is in the URL fragment, so that it can be shared: #/decisions?pod=web&result=Error.

/** Returns the URL of a view. */
export function href(parts, query = {}) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== null && value !== "");
  const place = `#/${parts.map(encodeURIComponent).join("/")}`;
  return given.length === 0 ? place : `${place}?${new URLSearchParams(given)}`;
}

/** Parses a URL fragment into its decoded path segments and its query. */
export function parsed(hash) {
  const [place, query = ""] = hash.replace(/^#\/?/, "").split(/\?(.*)/s);
  const parts = place.split("/").filter((part) => part !== "").map(decoded);
  return { parts, query: Object.fromEntries(new URLSearchParams(query)) };
}

/** Stores the user's selection in the URL without adding a history entry. */
export function remember(parts, query) {
  history.replaceState(null, "", href(parts, query));
}

function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
