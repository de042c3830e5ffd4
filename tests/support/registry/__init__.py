"""Nodes with the registry, and clients of its two protocols."""
