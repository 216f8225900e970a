// The reader of Markdown knows all that the manual uses.
import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { logic } from "./logic.js";

const shown = (node) => (typeof node === "string" ? node : `<${node.tag}>${node.children.map(shown).join("")}</>`);
const textOf = (node, skipped = []) =>
    typeof node === "string"
        ? node
        : skipped.includes(node.tag)
          ? "x"
          : node.children.map((child) => textOf(child, skipped)).join("");
const lettersOf = (text) => text.replace(/[^a-z]/gi, "");

test("blocks nest, and code is left as it is", () => {
    const page = "## A `b`\n1. **Do** [this](a.md#b):\n\n       x *y*\n2. two\n   * inner\n\n| a |\n|---|\n| `b\\|c` |";
    assert.equal(
        logic.readMarkdown(page).map(shown).join(""),
        "<h2>A <code>b</></><ol><li><p><strong>Do</> <a>this</>:</><pre>x *y*</></>" +
            "<li><p>two</><ul><li><p>inner</></></></></>" +
            "<table><thead><tr><th><div>a</></></></><tbody><tr><td><div><code>b|c</></></></></></>",
    );
});

test("no page of the manual loses a letter, or shows markup", () => {
    const paths = readdirSync("../docs", { recursive: true }).filter((path) => path.endsWith(".md"));
    assert.ok(paths.length > 20);
    for (const path of paths) {
        const page = readFileSync(`../docs/${path}`, "utf8");
        const nodes = logic.readMarkdown(page);
        const unseen = /<!--[^]*?-->|!\[[^\]]*\]\([^)]*\)|\]\([^)]*\)|```\w*/g;
        assert.ok(lettersOf(nodes.map((node) => textOf(node)).join("")) === lettersOf(page.replace(unseen, "")), path);
        for (const node of nodes) assert.doesNotMatch(textOf(node, ["code", "pre"]), /`|\*\*|\]\(|\|--|^[#>]/, path);
    }
});
