// Reads the Markdown that the manual uses. A library for all of Markdown would add more than half to the dashboard.

/** An element of HTML, or a text. */
export type Node = string | { tag: string; attributes?: Record<string, string>; children: Node[] };

const INLINE = /`([^`]+)`|(!?)\[([^\]]*)\]\(([^)]*)\)|\*\*(.+?)\*\*|\*(\w[^*]*)\*|\\(\W)/gs;

function readInline(text: string): Node[] {
    const nodes: Node[] = [];
    let end = 0;
    for (const match of text.matchAll(INLINE)) {
        const [whole, code, picture, label, href = "", bold, italic, escaped] = match;
        nodes.push(text.slice(end, match.index));
        end = match.index + whole.length;
        if (code) nodes.push({ tag: "code", children: [code] });
        if (label && !picture) nodes.push({ tag: "a", attributes: { href }, children: readInline(label) });
        if (bold) nodes.push({ tag: "strong", children: readInline(bold) });
        if (italic) nodes.push({ tag: "em", children: readInline(italic) });
        if (escaped) nodes.push(escaped);
    }
    return [...nodes, text.slice(end)];
}

function readHeading(line: string): Node {
    const level = line.indexOf(" ");
    const title = line.slice(level).trim();
    const id = title
        .toLowerCase()
        .replace(/[^\w -]/g, "")
        .replaceAll(" ", "-");
    return { tag: `h${level}`, attributes: { id }, children: readInline(title) };
}

function readTable(text: string): Node {
    const cellsOf = (line: string) =>
        line
            .split(/(?<!\\)\|/)
            .slice(1, -1)
            .map((cell) => cell.trim().replaceAll("\\|", "|"));
    const [names = [], , ...rows] = text.trim().split("\n").map(cellsOf);
    const row = (tag: string, cells: string[]) => ({
        tag: "tr",
        children: cells.map((cell, i) => ({
            tag,
            attributes: { "data-column": names[i] ?? "" },
            children: [{ tag: "div", children: readInline(cell) }],
        })),
    });
    const head = { tag: "thead", children: [row("th", names)] };
    return { tag: "table", children: [head, { tag: "tbody", children: rows.map((cells) => row("td", cells)) }] };
}

function readItem(text: string): Node {
    const indent = text.indexOf(" ") + 1;
    return { tag: "li", children: readMarkdown(text.slice(indent).replace(new RegExp(`^ {1,${indent}}`, "gm"), "")) };
}

function readList(text: string): Node {
    const children = text.split(/\n(?=\S)/).map(readItem);
    const start = parseInt(text);
    return isNaN(start) ? { tag: "ul", children } : { tag: "ol", attributes: { start: String(start) }, children };
}

function codeOf(text: string): Node {
    return { tag: "pre", attributes: { tabindex: "0" }, children: [text.trimEnd()] };
}

/** The first that matches reads the next block. Each takes whole lines; any line that is not empty is a paragraph. */
const BLOCKS: [RegExp, (text: string) => Node][] = [
    [/^ *\n|^<!--[^]*?-->\n/, () => ""],
    [/^#{1,6} .*\n/, readHeading],
    [/^```.*\n[^]*?```\n/, (text) => codeOf(text.slice(text.indexOf("\n") + 1, -"```\n".length))],
    [/^( {4}.*\n+)+/, (text) => codeOf(text.replace(/^ {4}/gm, ""))],
    [/^(\|.*\n)+/, readTable],
    [/^(([*-]|\d+\.) .*\n+( {2}.*\n+)*)+/, readList],
    [/^[^\n]+\n((?![*-] |\d+\. |```|<!--|[#|]).+\n)*/, (text) => ({ tag: "p", children: readInline(text.trim()) })],
];

export function readMarkdown(page: string): Node[] {
    const nodes: Node[] = [];
    for (let rest = `${page}\n`; rest !== "";) {
        for (const [pattern, read] of BLOCKS) {
            const block = pattern.exec(rest)?.[0];
            if (block === undefined) continue;
            nodes.push(read(block));
            rest = rest.slice(block.length);
            break;
        }
    }
    return nodes;
}
