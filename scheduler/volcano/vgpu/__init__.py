"""Shares of GPUs, assigned by the protocol of Volcano's vGPU device plugin. See docs/volcano-vgpu.md."""
