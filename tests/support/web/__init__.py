"""A browser, and a cluster worth looking at."""
