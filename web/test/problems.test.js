// The state in a few words.
import assert from "node:assert/strict";
import { test } from "node:test";
import { logic } from "./logic.js";

const SHOP = { name: "shop", state: "ok", text: "", brakes: [], failover: { possible: true }, problems: [] };
const summary = (cluster, status) => logic.summaryOf({ clusters: [{ ...SHOP, ...cluster }], ...status });

test("all is ok only without a problem", () => {
    assert.equal(summary({ problems: [{ severity: "info" }] }), "all ok");
    assert.equal(summary({ problems: [{ severity: "warning" }] }), "shop: needs attention");
    assert.equal(summary({ failover: { possible: false } }), "shop: no failover");
    assert.equal(summary({}, { problems: [{ severity: "warning" }] }), "managers need attention");
    assert.equal(summary({}, { stale: true }), "no quorum");
});

test("the brake of a leader that sends no problems is one too", () => {
    assert.equal(summary({ problems: undefined, brakes: [{ text: "three failovers" }] }), "shop: needs attention");
});

test("the worst cluster is named", () => {
    const clusters = [SHOP, { ...SHOP, name: "a", state: "paused" }, { ...SHOP, name: "b", state: "no_master" }];
    assert.equal(logic.summaryOf({ clusters }), "b: no master, 1 more not ok");
});

test("the step for a ring has one button", () => {
    const banner = (operation) => [{ action: null }, { action: { operation } }];
    for (const [state, step] of Object.entries({
        in: "channel heal",
        silent: "channel heal",
        lost: "channel return",
    })) {
        assert.equal(logic.ringStepOf(state, banner("channel list")), step);
        assert.equal(logic.ringStepOf(state, banner(step)), undefined);
    }
});
