"""The report of the harness: its words, its size, and the page in a real browser."""
import contextlib
import html
import random
import re
import shutil
import tempfile

import pytest

from browser import Browser
from jepsen.record import Op
from jepsen.report import render, words

MS, SECOND = 10 ** 6, 10 ** 9
HOSTILE = "</script></title><!--\"'><img id=planted src=x onerror=window.planted=1> &amp; $data ä"
GUTTER_PX, FAULTS_Y_PX, LATENCY_1S_Y_PX = 144, 63, 189  # Of chart.js, with the lanes of lost_write().


def empty(seconds, text="text"):
    run = dict(command=text, started=text, versions=text, workload="append", durability=text, seed=1, timeout_ms=1000,
               write_timeout_ms=5000, judges_speed=True, ended_ns=seconds * SECOND, servers=[text], faults=[],
               events=[], shape_trouble=[], crashes=[], aborted="")
    results = dict(verdict="passed", summary=text, ok_n=0, failed_n=0, unknown_n=0, lost_n=0, anomalies_n=0, checks=[],
                   figures=[], outages_ms=[], masters=[], plans=[])
    return run, [], results


def add_fault(run, results, began_ns, text):
    run["faults"].append(dict(number=len(run["faults"]) + 1, nemesis=text, role=text, victim=text, text=text,
                              effect=text, began_ns=began_ns, ended_ns=began_ns + SECOND,
                              repaired_ns=began_ns + 2 * SECOND, overlaps=False, trouble=""))
    run["events"].append(dict(time_ns=began_ns + 400 * MS, kind="promoted", text=text))
    span = dict(name=text, began_ns=began_ns, ended_ns=began_ns + 400 * MS, failed=False, text=text)
    results["plans"].append(span)
    results["masters"].append(span)
    results["outages_ms"].append(400.0)


def lost_write(text):
    """An hour; in its middle a write is acknowledged, and missing after the failover."""
    run, ops, results = empty(3600, text)
    for seconds in (600, 1800):
        add_fault(run, results, seconds * SECOND, text)
    run["faults"][0].update(repaired_ns=None, trouble=text)
    run.update(aborted="a" + text, crashes=["c" + text], shape_trouble=["s" + text])
    for end_ms, kind, step in ((1799_999, "ok", ["append", 7, 42]), (1802_000, "fail", ["append", text, 43]),
                               (1804_000, "ok", ["r", 7, [40, 41]])):
        ops.append(Op(len(ops), end_ms * MS - SECOND, 3, "invoke", "txn", [step]))
        ops.append(Op(len(ops), end_ms * MS, 3, kind, "txn", [step], text, 2, text if kind == "fail" else None))
    ops.append(Op(6, 1805 * SECOND, "nemesis", "info", "kill", text))
    ops.append(Op(7, 3599 * SECOND, 4, "invoke", "txn", [["append", 7, 44]]))
    anomaly = dict(text=text, time_ns=1800 * SECOND, ops=[5, 3, 1], fault=2, cause=text, events=run["events"][1:])
    check = dict(name=text, promise=text, state="failed", summary=text, anomalies_n=9, anomalies=[anomaly, anomaly])
    figures = dict(nemesis=text, role=text, effect=text, faults_n=2, repaired_n=1, outage_ms=dict(p50=400, max=450),
                   repair_ms=None, bound_ms=120)
    results.update(verdict="failed", lost_n=1, checks=[check], figures=[figures])
    return run, ops, results


def busy(transactions_n):
    """At the rates of an hour with 500,000 transactions and 500 faults."""
    run, ops, results = empty(transactions_n * 3600 // 500_000)
    dice, now_ns = random.Random(1), 0
    for number in range(transactions_n):
        client, value = dice.randrange(8), [["append", number // 30, number]]
        now_ns += dice.randrange(4 * MS)
        ops.append(Op(len(ops), now_ns, client, "invoke", "txn", value))
        now_ns += int(dice.expovariate(1 / (5 * MS)))
        ops.append(Op(len(ops), now_ns, client, "ok" if number % 10 else "fail", "txn", value, "db1", number // 1000))
        if number % 1000 == 0:
            add_fault(run, results, now_ns, "The server was killed.")
    return run, ops, results


def text_of(record):
    return " ".join(html.unescape(re.sub(r"<[^>]*>", " ", re.split("</?main>", render(*record))[1])).split())


def test_a_loss_reads_as_write_fault_failover_read():
    assert re.search(r"Failed: 1 acknowledged write was lost.*Likely cause: why.*"
                     r"29:59.999 why, epoch 2 Client 3 appended 42 to list 7\. Outcome: acknowledged.*"
                     r"30:00.000 Fault 2 why 30:00.400 Regent promoted.*Client 3 read list 7 as \[40, 41\].*"
                     r"1 more of the 9 findings.*✗ 1 of 2 400 ms 450 ms ▲ over 120 ms.*✗ not repaired",
                     text_of(lost_write("why")))


def test_no_bound_is_missed_where_speed_is_not_judged():
    record = lost_write("why")
    record[0]["judges_speed"] = False
    assert "▲" not in text_of(record) and "no bound applies" in text_of(record)


@pytest.mark.parametrize("verdict, opening", [("passed", "Passed"), ("slow", "Slow"), ("unknown", "No verdict"),
                                              ("failed", "Failed")])
def test_the_verdict_comes_first(verdict, opening):
    run, ops, results = empty(0)
    assert text_of((run, ops, {**results, "verdict": verdict})).startswith(f"Regent under faults {opening}: ")


@pytest.mark.parametrize("kind, f, value, said", [
    ("ok", "txn", [["r", 1, None], ["append", 1, 2]], "read list 1 as empty, then appended 2 to list 1"),
    ("info", "txn", [["r", 1, None], ["append", 1, 2]], "tried to read list 1, then append 2 to list 1"),
    ("ok", "transfer", {"from": 1, "to": 2, "amount": 5, "page": 4, "entry": 9},
     "moved 5 from account 1 to account 2 (entry 9 of list 4)"),
    ("ok", "read", {0: 60, 1: 39}, "read a total of 99 in the accounts (0: 60, 1: 39)"),
    ("fail", "read", None, "tried to read the accounts"),
    ("ok", "cas", [1, 2], "ran cas [1, 2]"),
])
def test_operations_are_sentences(kind, f, value, said):
    assert words.sentence(Op(0, 0, 3, kind, f, value)) == f"Client 3 {said}."


def test_a_final_read_shows_the_list_in_question_and_its_gap():
    run, ops, results = lost_write("List 77 lacks 18.")
    ops[5].final, ops[5].value = True, [["r", key, [*range(1, 18), 19, 19]] for key in range(100)]
    assert "At the end, client 3 read list 77 as [1–17, 19, 19] (1 of its 100 steps)." in text_of((run, ops, results))


def test_a_loss_shows_the_fault_that_followed_the_write():
    record = lost_write("why")
    record[2]["checks"][0]["anomalies"][0].update(time_ns=1799_999 * MS, fault=1)
    assert "Fault 2" in text_of(record) and "Fault 1" not in text_of(record)


def test_results_of_another_history_are_refused():
    run, ops, results = lost_write("why")
    with pytest.raises(ValueError, match="operation 5, which is not in the history"):
        render(run, ops[:4], results)


def test_an_hour_takes_a_few_megabytes():
    assert (len(render(*busy(20_000))) - len(render(*empty(0)))) * 25 < 4_000_000


def show(browser, path, page, status):
    path.write_text(page, encoding="ascii")
    browser.open(path.as_uri())
    browser.wait_for_text("#range", status)


def check_pointer(browser):
    box = browser.box("#chart")
    width = box["width"] - GUTTER_PX
    x, y = box["x"] + GUTTER_PX + width / 2, box["y"] + FAULTS_Y_PX
    browser.mouse("Moved", x, y)
    browser.wait_for_text("#tip:not([hidden])", "Fault 2: " + HOSTILE)
    browser.mouse("Moved", x - 3, box["y"] + LATENCY_1S_Y_PX)
    browser.wait_for_text("#tip:not([hidden])", "29:58.999 to 29:59.999 (1 s)\nClient 3 appended 42 to list 7.\n"
                          f"Outcome: acknowledged ({HOSTILE}, epoch 2)\nhistory.edn, :index 1")
    browser.mouse("Wheel", box["x"] + GUTTER_PX, y, deltaX=0, deltaY=-400)
    browser.wait_for_text("#range", "0:00.000 to 15:00.000 (15 min): 0 acknowledged")
    for kind, at in (("Pressed", x), ("Moved", x - width / 2), ("Released", x - width / 2)):
        browser.mouse(kind, at, y, button="left", buttons=1)
    browser.wait("document.getElementById('range').textContent", lambda text: re.match(r"7:(29|30).*15 min", text))


def check_links_buttons_and_keys(browser):
    for _ in range(2):
        browser.click(".finding p a")
        browser.wait_for_text("#range", "29:59.950 to 30:00.450 (500 ms): 1 acknowledged, 0 refused")
        browser.wait_for_text("#visible", "promoted: " + HOSTILE)
        browser.press("ArrowRight")
        browser.wait_for_text("#range", "30:00.075 to 30:00.575")
    browser.click("button[value='-']")
    browser.wait_for_text("#range", "(1 s)")
    for keys, status in (("+" * 12, "(1 ms)"), ("0nn", "29:59.700 to"), ("p", "9:59.700 to 30:00.000")):
        browser.press(*keys)
        browser.wait_for_text("#range", status)


def check_text_stays_text(browser):
    assert browser.value("typeof planted") == "undefined"
    browser.wait_for_text(".verdict", HOSTILE)
    assert len(browser.seen("Network.requestWillBeSent")) == 1 and browser.errors() == []
    browser.value("document.head.append(Object.assign(document.createElement('style'), {textContent: 'p {top: 0}'}))")
    browser.wait("0", lambda _: "Content Security Policy" in str(browser.errors()))


def check_marks_are_painted(browser, scheme, rgb):
    browser.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
    pixel = int.from_bytes(bytes.fromhex(rgb + "ff"), "little")
    browser.wait("new Uint32Array(chart.getContext('2d').getImageData(0, 0, chart.width, chart.height).data.buffer)"
                 f".filter(pixel => pixel === {pixel}).length", lambda pixels_n: pixels_n > 2000)


@pytest.mark.skipif(not shutil.which("chromium"), reason="no chromium ('make deps-web'), so no page is opened")
def test_the_page_in_a_browser(tmp_path):
    """One test, because the start of a browser costs more than all that it is asked."""
    with (tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile,
          contextlib.closing(Browser("chromium", profile)) as browser):
        page = render(*lost_write(HOSTILE))
        show(browser, tmp_path / "lost.html", page, "(60 min): 2 acknowledged, 1 refused, 1 unknown")
        check_pointer(browser)
        check_links_buttons_and_keys(browser)
        browser.resize(360, 700)
        browser.wait("chart.width < 360 && document.documentElement.scrollWidth <= 360")
        check_text_stays_text(browser)
        show(browser, tmp_path / "busy.html", render(*busy(5000)), "4,500 acknowledged, 500 refused, 0 unknown")
        check_marks_are_painted(browser, "light", "17703c")
        browser.click("button[value='n']")
        browser.wait_for_text("#range", "(7.")
        check_marks_are_painted(browser, "dark", "62cc8a")
        show(browser, tmp_path / "empty.html", render(*empty(0, "\udcff")), "0 acknowledged")
        show(browser, tmp_path / "damaged.html", page.replace('stream">', 'stream">AAAA'), "this file is damaged")
        browser.call("Page.addScriptToEvaluateOnNewDocument", source="delete window.DecompressionStream")
        show(browser, tmp_path / "old.html", page, "this browser has no DecompressionStream")
