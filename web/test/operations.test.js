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
