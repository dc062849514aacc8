"""The plugin API for data that is fetched in the background. See docs/plugins.md.

- `Feed` says how to fetch data, with `ApiReader` for kinds that cannot be watched. `handle.polls.of(feed)` returns its
  `Poll`, which runs while an enabled plugin has it in `polls`.
- `proxy_for(url)` returns the proxy that the environment sets for a URL, or None.
- `Secret` holds a credential in a plugin's arguments.
- `counter` and `gauge` add a plugin's own metrics to `handle.metrics`.
"""

from scheduler.client.feeds import ApiReader, Feed, FeedError
from scheduler.client.polling import Poll
from scheduler.client.proxies import proxy_for
from scheduler.config.secret import Secret
from scheduler.metrics.on_demand import counter, gauge

__all__ = [
    "ApiReader",
    "Feed",
    "FeedError",
    "Poll",
    "Secret",
    "counter",
    "gauge",
    "proxy_for",
]
