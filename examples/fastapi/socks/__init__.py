"""A shop for socks, in FastAPI."""
