"""The `berth` command line, with one module per subcommand."""
