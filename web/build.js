// Builds the dashboard. The result is committed, so that building Regent needs no npm.
//
//   node build.js DIR              writes the files into DIR
//   node build.js --compare DIR    fails unless DIR has exactly these files
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { build } from "esbuild";

const licence = readFileSync("node_modules/preact/LICENSE", "utf8").trim();
const { outputFiles } = await build({
    entryPoints: { app: "src/main.tsx" },
    banner: { js: `/*! The dashboard of Regent, built from web/src. It contains Preact:\n\n${licence}\n*/` },
    bundle: true,
    minify: true,
    target: ["chrome123", "firefox120", "safari17.5"],
    outdir: "dist",
    write: false,
});
const files = new Map(outputFiles.map((file) => [basename(file.path), file.text]));
for (const name of ["index.html", "icon.svg"]) files.set(name, readFileSync(join("src", name), "utf8"));

for (const [name, text] of files) {
    const path = join(process.argv.at(-1), name);
    if (existsSync(path) && readFileSync(path, "utf8") === text) continue;
    if (process.argv[2] === "--compare") {
        console.error(`web/${path} is not what web/src builds: run 'make web', and commit the result`);
        process.exitCode = 1;
    } else {
        writeFileSync(path, text);
    }
}
