"""Servers, managers and the directory in which they run. The harness, the tests and the demo share them."""
