// Polling with conditional requests. It backs off after failures and pauses
// while the tab is hidden.

const INTERVAL = 2000;
const LONGEST = 30000;

/**
 * Polls `path` and calls `onData` whenever the response changes.
 *
 * `fail` receives errors. `state` receives "live", "paused", "hidden", "failing", or "report" for
 * a static report, which is read only once.
 */
export class Poll {
  #source;
  #path;
  #onData;
  #fail;
  #state;
  #tag = "";
  #timer = 0;
  #failures = 0;
  #paused = false;
  #controller = null;
  #ended = false;
  #seen = () => this.#visibility();

  constructor(source, path, onData, { fail = () => {}, state = () => {} } = {}) {
    this.#source = source;
    this.#path = path;
    this.#onData = onData;
    this.#fail = fail;
    this.#state = state;
    document.addEventListener("visibilitychange", this.#seen);
    this.#request();
  }

  /** Switches to another path and requests it immediately. */
  at(path) {
    if (path === this.#path) return;
    this.#path = path;
    this.#tag = "";
    this.now();
  }

  /** Sends a request immediately. */
  now() {
    this.#cancel();
    this.#request();
  }

  pause(paused) {
    if (this.#paused === paused) return;
    this.#paused = paused;
    if (paused) {
      this.#cancel();
      this.#state("paused");
    } else this.now();
  }

  end() {
    this.#ended = true;
    this.#cancel();
    document.removeEventListener("visibilitychange", this.#seen);
  }

  /** Cancels the request in flight and the next one. */
  #cancel() {
    this.#controller?.abort();
    clearTimeout(this.#timer);
  }

  #visibility() {
    if (this.#paused || this.#ended) return;
    if (document.hidden) {
      this.#cancel();
      this.#state("hidden");
    } else this.now();
  }

  async #request() {
    if (this.#ended) return;
    const controller = new AbortController();
    this.#controller = controller;
    try {
      const response = await this.#source.get(this.#path, { known: this.#tag, signal: controller.signal });
      if (controller.signal.aborted) return;
      this.#failures = 0;
      this.#tag = response.tag;
      this.#state(this.#paused ? "paused" : this.#source.live ? "live" : "report");
      if (!response.unchanged) this.#onData(response.data);
    } catch (error) {
      if (controller.signal.aborted) return;
      this.#failures += 1;
      this.#tag = ""; // The next response must be drawn even if it is unchanged, to replace the error message.
      this.#state("failing", this.#wait());
      this.#fail(error);
    }
    if (this.#source.live && !this.#paused && !document.hidden) {
      this.#timer = setTimeout(() => this.#request(), this.#wait());
    }
  }

  /** Returns the milliseconds until the next request, with jitter so that clients do not synchronize. */
  #wait() {
    if (this.#failures === 0) return INTERVAL;
    return Math.min(LONGEST, INTERVAL * 2 ** this.#failures) * (0.8 + 0.4 * Math.random());
  }
}
