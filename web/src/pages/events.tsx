// All events as the managers have recorded them, the newest first.
import { useState } from "preact/hooks";
import { useLive } from "../data/live";
import { count } from "../logic/format";
import { Heading, Moment, Table } from "../parts/basics";

const PAGE_N = 100;

export function EventsPage() {
    const [search, setSearch] = useState("");
    const [shownN, setShownN] = useState(PAGE_N);
    const words = search.toLowerCase().split(" ");
    const found = useLive()
        .events.map((event, i) => ({ ...event, key: String(i) }))
        .reverse()
        .filter((e) => words.every((word) => `${e.cluster ?? ""} ${e.kind} ${e.text}`.toLowerCase().includes(word)));
    const rows = found.slice(0, shownN).map((e) => ({
        key: e.key,
        cells: [
            <Moment time={e.time} />,
            e.cluster,
            <code class="whole">{e.kind}</code>,
            <>
                {e.text}
                {e.evidence && (
                    <details>
                        <summary>Evidence</summary>
                        <pre>{e.evidence.trim()}</pre>
                    </details>
                )}
            </>,
        ],
    }));
    return (
        <>
            <Heading title="Events">{count(found.length, "event")}, the newest first.</Heading>
            <label class="field">
                Find
                <input type="search" value={search} onInput={(e) => setSearch(e.currentTarget.value)} />
            </label>
            <section class="panel">
                <Table columns={["Time", "Cluster", "Kind", "Event"]} rows={rows} />
                {found.length > shownN && <button onClick={() => setShownN(shownN + PAGE_N)}>Show older events</button>}
            </section>
        </>
    );
}
