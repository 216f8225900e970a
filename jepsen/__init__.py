"""The failure harness: docs/internals/harness.md."""
