"""Recomputes another scheduler's decisions and measures the agreement, without binding anything.

`observer` follows cluster events and evaluates each pod as the other scheduler places it. `bind_order` checks whether
bind order or node sampling explains a difference, and `overlap` limits which binds may be reordered. `report` counts
the outcomes, and `service` runs everything against a cluster.
"""
