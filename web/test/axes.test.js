// The axes of charts.
import assert from "node:assert/strict";
import { test } from "node:test";
import { logic } from "./logic.js";

test("an axis of durations is round in one unit", () => {
    const labels = [0, 45_000, 170_000, 5_000_000]
        .map(logic.durationAxis)
        .map(({ top, label }) => `${label(top / 2)}, ${label(top)}`);
    assert.deepEqual(labels, ["0.5 s, 1 s", "30 s, 60 s", "2 min, 4 min", "1 h, 2 h"]);
});

test("the times of an axis are round", () => {
    const startMs = Date.parse("2026-12-26T17:11:00Z");
    const ticks = (minutes) => logic.timeTicks(startMs, startMs + minutes * 60_000).map(logic.minute);
    assert.deepEqual(ticks(15), ["17:15", "17:20", "17:25"]);
    assert.deepEqual(ticks(1440), ["18:00", "00:00", "06:00", "12:00"]);
});
