"""Models the controllers and drivers that create, bind and delete storage."""
