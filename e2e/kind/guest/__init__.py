"""`make kind` with real Docker and kind, in a QEMU guest. e2e/kind/README.md describes the method."""
