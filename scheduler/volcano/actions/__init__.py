"""The actions of a session. Source: volcano pkg/scheduler/actions."""
