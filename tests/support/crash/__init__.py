"""Clients, disks and checks for tests that kill a broker or damage its files."""
