// Chromium under Playwright, for tests/lib/browser_page.py.
//
// Each line of the input is a chain of calls on the page, as JSON: [["getByText", ["db1"]], ["click", []]]. Each gets a
// line with its value or its error.
import { createInterface } from "node:readline";
import axe from "axe-core";
import { chromium } from "playwright-core";

const [executablePath, timeoutMs] = process.argv.slice(2);
const args = [
    "--disable-gpu",
    "--disable-quic",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
];
const browser = await chromium.launch({ executablePath, args });
// The managers of a test have a CA of their own.
const context = await browser.newContext({
    ignoreHTTPSErrors: true,
    viewport: { width: 1280, height: 800 },
    timezoneId: "UTC",
});
context.setDefaultTimeout(Number(timeoutMs));
const page = await context.newPage();

const problems = [];
page.on("pageerror", (error) => problems.push(`exception: ${error.stack}`));
page.on("dialog", (dialog) => problems.push(`a script has opened a window: ${dialog.message()}`));
page.on("console", (message) => {
    // The browser reports each refusal of the API, too.
    if (message.type() === "error" && !message.text().startsWith("Failed to load")) problems.push(message.text());
});
page.on("request", (request) => {
    if (new URL(request.url()).hostname !== "127.0.0.1") problems.push(`request to ${request.url()}`);
});

/** Further methods of the page. */
const extras = {
    problems: () => problems,

    /** What hinders a screen reader or weak eyes, by axe; and a page that is wider than its window. */
    async barriers() {
        if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
        const { violations } = await page.evaluate(() => window.axe.run({ preload: false }));
        const isWide = await page.evaluate(() =>
            [document.documentElement, ...document.querySelectorAll("dialog")].some(
                (e) => e.scrollWidth > e.clientWidth,
            ),
        );
        const found = violations.flatMap((v) => v.nodes.map((node) => `${v.id}: ${node.html}: ${node.failureSummary}`));
        return isWide ? [...found, "it is wider than its window"] : found;
    },

    /** Presses Enter on what has the focus, and keeps the download that this begins. Returns its name. */
    async downloadTo(path) {
        const [download] = await Promise.all([page.waitForEvent("download"), page.keyboard.press("Enter")]);
        await download.saveAs(path);
        return download.suggestedFilename();
    },

    /** As a manager does whose streams are all taken. */
    async refuseStreams() {
        await page.route("**/v1/events?*", (route) => route.fulfill({ status: 429, json: {} }));
    },

    /** The managers get the next changes, but their answers are lost. */
    async loseAnswers(n) {
        await page.route("**/v1/**", async (route) => {
            if (!("idempotency-key" in route.request().headers()) || n-- <= 0) return route.fallback();
            await route.fetch();
            return route.abort();
        });
    },
};

function revive(_key, value) {
    return value?.pattern === undefined ? value : new RegExp(value.pattern);
}

async function perform(chain) {
    let target = chain[0][0] in extras ? extras : page;
    for (const [name, given] of chain) target = given === null ? target[name] : await target[name](...given);
    return Buffer.isBuffer(target) ? null : (target ?? null);
}

for await (const line of createInterface({ input: process.stdin })) {
    try {
        console.log(JSON.stringify({ value: await perform(JSON.parse(line, revive)) }));
    } catch (error) {
        const text = await page.innerText("body").catch(String);
        console.log(JSON.stringify({ error: `${error.message}\n-- the page:\n${text}\n${problems.join("\n")}` }));
    }
}
await browser.close();
