// The dialogues against the description of the API.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { logic } from "./logic.js";

/** The dashboard uses their older names, as the leader's list of actions does. */
const RENAMED = ["accept-promotion", "server register"];

const paths = readFileSync(new URL("../../docs/openapi.yaml", import.meta.url), "utf8");
const changes = new Map(
    paths
        .split(/^ {2}\/v1\//m)
        .filter((route) => /^ {4}post:/m.test(route))
        .map((route) => [route.slice(0, route.indexOf(":")).replace("/", " "), route]),
);
const takes = (command, name) => new RegExp(`^ +${name}:`, "m").test(changes.get(command) ?? "");

test("each change of a server has a dialogue", () => {
    const missing = [...changes.keys()].filter((command) => takes(command, "server") && !(command in logic.OPERATIONS));
    assert.deepEqual(missing.sort(), RENAMED);
});

test("a dialogue sends only what its route takes, and shows each dry run", () => {
    for (const [command, { options, hasDryRun, end }] of Object.entries(logic.OPERATIONS)) {
        const first = logic.firstParams({ command, cluster: "shop", server: "db1" }, undefined, new Date());
        const names = [...Object.keys(first), ...options.map((option) => option.name)];
        for (const name of names) assert.ok(takes(command, name), `${command}: ${name}`);
        assert.equal(takes(command, "dry_run"), hasDryRun, command);
        assert.equal(takes(command, "wait"), end === "plan" || end === "job", command);
    }
});

test("a promotion is accepted for the server that is shown, and the user chooses among several", () => {
    const first = (...healths) => {
        const servers = healths.map((health, i) => ({ name: `db${i + 1}`, health }));
        const cluster = { state: "promoted_by_hand", master: "db1", servers };
        return logic.firstParams({ command: "adopt", cluster: "shop", server: null }, cluster, new Date());
    };
    assert.deepEqual(first("ok", "attention", "writable"), { cluster: "shop", server: "db3" });
    assert.deepEqual(first("ok", "writable", "writable"), { cluster: "shop" });
    assert.equal(logic.missingOption("adopt", { cluster: "shop" }).name, "server");
    assert.equal(logic.missingOption("adopt", { cluster: "shop", server: "db3" }), undefined);
});
