"""All tests in Python, and their support code."""
