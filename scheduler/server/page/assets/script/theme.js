// The light or dark theme: the user's choice, or the system default.

const KEY = "berth-theme";
const CHOICES = ["auto", "light", "dark"];
const dark = matchMedia("(prefers-color-scheme: dark)");
const listeners = new Set();
let choice = stored();

/** Returns the user's choice: auto, light or dark. */
export function themeChoice() {
  return choice;
}

/** Whether dark colours are shown. */
export function isDark() {
  return choice === "auto" ? dark.matches : choice === "dark";
}

/** Switches to the next theme. */
export function switchTheme() {
  choice = CHOICES[(CHOICES.indexOf(choice) + 1) % CHOICES.length];
  try {
    localStorage.setItem(KEY, choice);
  } catch {
    // Storage is unavailable, so the choice lasts only until the page is reloaded.
  }
  applyTheme();
}

/** Subscribes to theme changes and returns a function that unsubscribes. */
export function onTheme(listener) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Applies the theme. */
export function applyTheme() {
  document.documentElement.dataset.theme = isDark() ? "dark" : "light";
  for (const listener of listeners) listener();
}

dark.addEventListener("change", applyTheme);

function stored() {
  try {
    const value = localStorage.getItem(KEY);
    return CHOICES.includes(value) ? value : "auto";
  } catch {
    return "auto";
  }
}
