"""HTTP/2 and HTTP/1.1 connections to the API server."""
