"""The plugin interfaces and the runtime that calls them. Plugin authors import from `scheduler.sdk`."""
