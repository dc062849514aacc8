"""Replaces Volcano's PodGroup and Queue controllers in clusters that lack them."""
