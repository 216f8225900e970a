"""The report of a run: one HTML page that needs no other file and no network."""
from jepsen.report.page import render

__all__ = ["render"]
