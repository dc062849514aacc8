"""Suggestions that apply to any filter: evicting pods, moving pods and adding nodes."""
