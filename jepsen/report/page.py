"""The page, put together from its template, style, scripts and data."""
import base64
import hashlib
import re
import string
from pathlib import Path

from jepsen.record import Op, Results, Run
from jepsen.report import sections
from jepsen.report.markup import join
from jepsen.report.pack import pack

SCRIPTS = ("words.js", "data.js", "chart.js", "timeline.js")  # Each after those that it imports.


def source(name: str) -> str:
    return Path(__file__).with_name(name).read_text(encoding="utf-8")


def allowance(text: str) -> str:
    return f"'sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}'"


def render(run: Run, ops: list[Op], results: Results) -> str:
    """The page is ASCII, so it can be written in any locale, whatever bytes a server put into an error."""
    wanted = {index for check in results["checks"] for anomaly in check["anomalies"] for index in anomaly["ops"]}
    evidence = {op.index: op for op in ops if op.index in wanted}
    if missing := wanted - evidence.keys():
        raise ValueError(f"the results name operation {min(missing)}, which is not in the history")
    # The modules become one, as the page may load nothing.
    script = re.sub(r"^import .*\n", "", "\n".join(map(source, SCRIPTS)), flags=re.M)
    style = source("page.css")
    page = string.Template(source("page.html")).substitute(
        script=script, script_hash=allowance(script), style=style, style_hash=allowance(style),
        title=join([sections.headline(results)]), verdict=sections.verdict(run, results),
        failures=sections.failures(run, results, evidence), checks=sections.checks(results),
        figures=sections.figures(run, results), faults=sections.faults(run, results), setup=sections.setup(run),
        data=pack(run, ops, results, evidence))
    return page.encode("ascii", "xmlcharrefreplace").decode()
