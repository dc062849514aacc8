"""One scheduling session: the plugin interface, tier rules and statements."""
