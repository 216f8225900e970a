// All events as the managers have recorded them, the newest first.
import { useState } from "preact/hooks";
import { useLive } from "../data/live";
import type { LogEvent } from "../data/types";
import { actorOf, isRoutine, severityOf } from "../logic/events";
import { count } from "../logic/format";
import { Heading, Moment, State, Table } from "../parts/basics";

const PAGE_N = 100;

const LEVELS: Record<string, (event: LogEvent) => boolean> = {
    "Main events": (event) => !isRoutine(event),
    "Warnings and worse": (event) => severityOf(event) !== "info",
    "What operators did": (event) => actorOf(event) !== "Regent",
    "All, with steps and hooks": () => true,
};

function cellsOf(event: LogEvent) {
    return [
        <Moment time={event.time} />,
        <State state={severityOf(event)} />,
        event.cluster,
        actorOf(event),
        <>
            <span title={event.kind}>{event.text}</span>
            {event.evidence && (
                <details>
                    <summary>Evidence</summary>
                    <pre>{event.evidence.trim()}</pre>
                </details>
            )}
        </>,
    ];
}

export function EventsPage() {
    const { events, status } = useLive();
    const [search, setSearch] = useState("");
    const [cluster, setCluster] = useState("");
    const [level, setLevel] = useState("Main events");
    const [shownN, setShownN] = useState(PAGE_N);
    const words = search.toLowerCase().split(" ");
    const searched = (e: LogEvent) => `${e.cluster ?? ""} ${e.kind} ${actorOf(e)} ${e.text}`.toLowerCase();
    const found = events
        .map((event, i) => ({ ...event, key: String(i) }))
        .reverse()
        .filter((e) => LEVELS[level]!(e) && (cluster === "" || e.cluster === cluster))
        .filter((e) => words.every((word) => searched(e).includes(word)));
    const rows = found.slice(0, shownN).map((event) => ({ key: event.key, cells: cellsOf(event) }));
    return (
        <>
            <Heading title="Events">
                {found.length.toLocaleString("en")} of {count(events.length, "event")}, the newest first.
            </Heading>
            <div class="fields">
                <label class="field">
                    Show
                    <select value={level} onChange={(e) => setLevel(e.currentTarget.value)}>
                        {Object.keys(LEVELS).map((name) => (
                            <option key={name}>{name}</option>
                        ))}
                    </select>
                </label>
                <label class="field">
                    Cluster
                    <select value={cluster} onChange={(e) => setCluster(e.currentTarget.value)}>
                        <option value="">All</option>
                        {status.clusters.map((c) => (
                            <option key={c.name}>{c.name}</option>
                        ))}
                    </select>
                </label>
                <label class="field">
                    Find
                    <input type="search" value={search} onInput={(e) => setSearch(e.currentTarget.value)} />
                </label>
            </div>
            <section class="panel">
                <Table columns={["Time", "Severity", "Cluster", "By", "Event"]} rows={rows} />
                {found.length > shownN && <button onClick={() => setShownN(shownN + PAGE_N)}>Show older events</button>}
            </section>
        </>
    );
}
