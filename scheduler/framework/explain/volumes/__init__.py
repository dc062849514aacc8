"""Explanations and suggestions about claims, shared by all volume plugins."""
