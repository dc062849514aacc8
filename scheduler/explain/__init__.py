"""Records, evaluates and explains scheduling decisions.

Queries are read-only and return the structs in `views`. Call them on the event loop, between scheduling cycles. In
their arguments, `scheduler` is the running `cycle.scheduler.Scheduler`, `records` is a `recording.interface.Records`
(None if recording is disabled), and `now` is seconds since the epoch.

- `recording`: stores and queries past attempts.
- `pod_view`, `pending`, `cluster_view`, `finding`: describe and search the current pods and nodes.
- `evaluate`: computes a fresh decision. `decision_view` converts a decision to its view.
- `whynot`, `preemption`: explain why no node fits, and what would help.
- `comparison`, `differences`: explain the score difference between two nodes.
- `text`: renders views for a terminal.

`Evaluator.decide` reads the current state, so call it inside `state.what_if()` to try a change. Its result is valid
until the state changes.
"""
