// The small parts of which the pages are made.
import type { ComponentChildren } from "preact";
import type { Query } from "../data/query";
import { linkTo, moment } from "../logic/format";
import { TERMS, type Tone, toneOf } from "../logic/words";

interface Parent {
    children: ComponentChildren;
}

export function Badge({ tone, children }: Parent & { tone: Tone }) {
    return <span class={`badge ${tone}`}>{children}</span>;
}

export function State({ state }: { state: string }) {
    return <Badge tone={toneOf(state)}>{state.replaceAll("_", " ")}</Badge>;
}

/** One of Regent's own words. */
export function Term({ word, children }: Partial<Parent> & { word: keyof typeof TERMS }) {
    return (
        <a class="term" href={linkTo("manual", "start", "concepts", "glossary")} title={TERMS[word]}>
            {children ?? word}
        </a>
    );
}

export function RunbookLink({ anchor }: { anchor?: string | null }) {
    return <a href={linkTo("manual", "operate", "runbook", anchor ?? "")}>Runbook</a>;
}

export function Note({ tone, children }: Parent & { tone: Tone }) {
    return <div class={`note ${tone}`}>{children}</div>;
}

export function Panel({ title, aside, children }: Parent & { title: string; aside?: ComponentChildren }) {
    return (
        <section class="panel">
            <header>
                <h2>{title}</h2>
                {aside}
            </header>
            {children}
        </section>
    );
}

export function Heading({ title, badge, children }: Partial<Parent> & { title: string; badge?: ComponentChildren }) {
    return (
        <header class="heading">
            <h1>{title}</h1>
            {badge}
            {children && <p>{children}</p>}
        </header>
    );
}

export function Missing({ children }: Parent) {
    return (
        <Heading title="Not found">
            {children} <a href={linkTo("clusters")}>All clusters</a>
        </Heading>
    );
}

/** In the place of data that has not come. */
export function Pending({ query }: { query: Query<unknown> }) {
    return <p class="faint">{query.failure?.error ?? "Reading…"}</p>;
}

export function Moment({ time }: { time: string | number }) {
    const utc = new Date(time).toISOString();
    return (
        <time dateTime={utc} title={utc}>
            {moment(time)}
        </time>
    );
}

export function Facts({ rows }: { rows: [string, ComponentChildren][] }) {
    return (
        <dl class="facts">
            {rows
                .filter(([, value]) => value)
                .map(([name, value]) => (
                    <div key={name}>
                        <dt>{name}</dt>
                        <dd>{value}</dd>
                    </div>
                ))}
        </dl>
    );
}

export interface Row {
    key: string;
    cells: ComponentChildren[];
}

/** On a phone each row becomes a block, in which the cells show the names of their columns. */
export function Table({ columns, rows }: { columns: string[]; rows: Row[] }) {
    return (
        <table>
            <thead>
                <tr>
                    {columns.map((name) => (
                        <th key={name} scope="col">
                            {name}
                        </th>
                    ))}
                </tr>
            </thead>
            <tbody>
                {rows.map(({ key, cells }) => (
                    <tr key={key}>
                        {cells.map((cell, i) => (
                            <td key={i} data-column={columns[i]}>
                                <div>{cell}</div>
                            </td>
                        ))}
                    </tr>
                ))}
            </tbody>
        </table>
    );
}
