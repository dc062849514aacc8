"""Models the resource-claim controller and device drivers. Source: pkg/controller/resourceclaim."""
