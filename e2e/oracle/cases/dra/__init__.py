"""Generates devices, their classes, and the claims and extended resources that request them."""
