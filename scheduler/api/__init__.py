"""Typed subsets of Kubernetes objects, with helpers for their quantities, selectors and other fields."""
