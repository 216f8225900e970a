"""Faults, for the harness and for the integration tests."""
