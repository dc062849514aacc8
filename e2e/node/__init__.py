"""Berth's image and chart under a real kubelet, in a QEMU guest. README.md describes the method."""
