"""Support for testing the web UI in headless Chromium, with Playwright."""
