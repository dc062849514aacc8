"""Fuzz targets, and the runner behind `make fuzz`."""
