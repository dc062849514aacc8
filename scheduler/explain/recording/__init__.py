"""Stores recent scheduling attempts in bounded memory."""
