// DOM helpers. Data is only ever inserted as text: the web UI never parses a string as markup.

const NAMESPACE = "http://www.w3.org/2000/svg";
const SVG_TAGS = new Set(["svg", "path", "rect", "line", "circle", "g"]);

/**
 * An element: `el("td.number", {title: "…"}, "text", child)`.
 *
 * `on` are listeners, `style` properties by their CSS names, `null` and `false` leave a property or a child out.
 * Only links within the page are allowed.
 */
export function el(name, props = {}, ...children) {
  const [tag, ...classes] = name.split(".");
  const node = SVG_TAGS.has(tag) ? document.createElementNS(NAMESPACE, tag) : document.createElement(tag);
  if (classes.length > 0) node.setAttribute("class", classes.join(" "));
  for (const [key, value] of Object.entries(props)) setProperty(node, key, value);
  append(node, children);
  return node;
}

function setProperty(node, key, value) {
  if (value === null || value === undefined || value === false) return;
  if (key === "on") {
    for (const [event, listener] of Object.entries(value)) node.addEventListener(event, listener);
  } else if (key === "style") {
    for (const [name, setting] of Object.entries(value)) node.style.setProperty(name, setting);
  } else if (key === "href" && !String(value).startsWith("#")) {
    throw new Error(`a link that leaves the page: ${value}`);
  } else {
    node.setAttribute(key, value === true ? "" : String(value));
  }
}

/** Appends strings, elements and lists of them. */
export function append(node, children) {
  for (const child of children) {
    if (child === null || child === undefined || child === false || child === "") continue;
    if (Array.isArray(child)) append(node, child);
    else node.append(child instanceof Node ? child : document.createTextNode(String(child)));
  }
  return node;
}

/** Replaces the children of `node`. */
export function fill(node, ...children) {
  node.replaceChildren();
  return append(node, children);
}

/**
 * Reconciles the children of `node` with `items`. Reusing elements preserves focus and selection.
 *
 * `create` rebuilds an element when its `version` changes.
 */
export function keep(node, items, key, version, create) {
  const before = new Map([...node.children].map((child) => [child.dataset.key, child]));
  let place = node.firstElementChild;
  for (const item of items) {
    const name = String(key(item));
    const stamp = String(version(item));
    let child = before.get(name);
    before.delete(name);
    if (child === undefined || child.dataset.version !== stamp) {
      const made = create(item);
      made.dataset.key = name;
      made.dataset.version = stamp;
      if (child === undefined) node.insertBefore(made, place);
      else {
        if (child === place) place = made;
        child.replaceWith(made);
      }
      child = made;
    }
    if (child === place) place = child.nextElementSibling;
    else node.insertBefore(child, place);
  }
  for (const child of before.values()) child.remove();
}

/** A name that may break between its words: NodeResourcesFit. */
export function breakable(name) {
  return name.split(/(?<=[a-z])(?=[A-Z])/).flatMap((word, index) => (index === 0 ? [word] : [el("wbr"), word]));
}

let names = 0;

/** Returns a unique element id. */
export function freshId(prefix) {
  names += 1;
  return `${prefix}-${names}`;
}
