"""VolumeZone: restrict pods to the zones and regions in their volumes' labels."""
