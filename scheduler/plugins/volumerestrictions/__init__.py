"""VolumeRestrictions: enforce the limits on sharing volumes between pods."""
