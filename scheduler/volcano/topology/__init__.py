"""HyperNodes, and where they let a group be placed. Only the plugin network-topology-aware imports this package."""
