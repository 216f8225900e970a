// The modules of src/logic for Node.js, and the events that were recorded from real runs.
import { readFileSync } from "node:fs";
import { build } from "esbuild";

process.env.TZ = "UTC";
const modules = ["axes", "events", "format", "incidents", "markdown", "operations", "problems", "story"];
const contents = modules.map((name) => `export * from "./${name}";`).join("");
const { outputFiles } = await build({
    stdin: { contents, resolveDir: new URL("../src/logic", import.meta.url).pathname },
    bundle: true,
    format: "esm",
    write: false,
});
export const logic = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);

/** One event of GET /v1/events a line. */
export function recorded(name) {
    const text = readFileSync(new URL(`recorded/${name}.jsonl`, import.meta.url), "utf8");
    return text
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line));
}
