"""The interfaces and helpers with which plugins explain their results and suggest changes."""
