// The manual, as the managers carry it: the runbook must be at hand where nothing else can be reached.
import { type ComponentChildren, createElement } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { linkTo } from "../logic/format";
import { type Node, readMarkdown } from "../logic/markdown";
import { Missing, Note, RunbookLink } from "../parts/basics";

/** The Markdown of each page, by its path without ".md". */
type Pages = Map<string, string>;

/** Each page begins with a form feed and a line with its path (Makefile). */
async function fetchPages(): Promise<Pages> {
    const response = await fetch("manual.txt");
    if (!response.ok) throw new Error(response.statusText);
    const parts = (await response.text()).split("\f").slice(1);
    return new Map(parts.map((part) => [part.slice(0, part.indexOf(".md\n")), part.slice(part.indexOf("\n"))]));
}

/** Only pages that are here get a link. */
function render(node: Node, pages: Pages, page: string): ComponentChildren {
    if (typeof node === "string") return node;
    const children = node.children.map((child) => render(child, pages, page));
    if (node.tag !== "a") return createElement(node.tag, node.attributes ?? null, children);
    const url = new URL(node.attributes?.href ?? "", `file:///docs/${page}.md`);
    const target = url.pathname.slice("/docs/".length, -".md".length);
    return pages.has(target) ? (
        <a href={linkTo("manual", ...target.split("/"), url.hash.slice(1))}>{children}</a>
    ) : (
        children
    );
}

export function ManualPage({ path: [folder = "README", name, anchor = ""] }: { path: string[] }) {
    const page = name ? `${folder}/${name}` : folder;
    // undefined: not read yet. null: the manager did not send them.
    const [pages, setPages] = useState<Pages | null>();
    const content = useMemo(
        () => pages && readMarkdown(pages.get(page) ?? "").map((node) => render(node, pages, page)),
        [pages, page],
    );
    useEffect(() => void fetchPages().then(setPages, () => setPages(null)), []);
    useEffect(() => {
        document.getElementById(anchor)?.scrollIntoView();
    }, [content, anchor]);
    if (pages === undefined) return <p class="faint">Reading the manual…</p>;
    if (pages === null)
        return <Note tone="bad">The manager did not send the manual. Its host has it in /usr/share/doc/regent.</Note>;
    if (!pages.has(page)) return <Missing>The manual has no such page.</Missing>;
    return (
        <>
            <p class="buttons">
                <a href={linkTo("manual")}>Contents</a>
                <RunbookLink />
                <a href={linkTo("manual", "start", "concepts", "glossary")}>Glossary</a>
            </p>
            <article class="panel manual">{content}</article>
        </>
    );
}
