"""The failure harness: docs/harness.md."""
