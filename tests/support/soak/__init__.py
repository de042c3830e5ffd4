"""The load and the measurements of the soak."""
