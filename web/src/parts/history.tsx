// Lag, commits, connections and free space of the last 24 hours.
import { useEffect, useState } from "preact/hooks";
import { get, urlOf } from "../data/api";
import { useLive } from "../data/live";
import type { Cluster, History } from "../data/types";
import { durationAxis, roundUp } from "../logic/axes";
import { duration, linkTo, minute, shortName, size, zone } from "../logic/format";
import { incidentsOf } from "../logic/incidents";
import { marksOf } from "../logic/story";
import { Panel } from "./basics";
import { Chart, type Measure } from "./chart";

const PERIOD_MS = 30_000;
const RETRY_MS = 3000;
const PERIODS_MINUTES = [15, 60, 360, 1440];
const NUMBER = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

const plain = (print: Measure["print"]) => ({
    print,
    axis: (highest: number) => ({ top: roundUp(Math.max(10, highest)), label: print }),
});

const MEASURES: (Measure & { key: "lag_ms" | "commits" | "connections" | "free_mb" })[] = [
    { key: "commits", title: "Commits a minute", worst: "highest", ...plain(NUMBER.format) },
    { key: "lag_ms", title: "Lag", worst: "highest", print: duration, axis: durationAxis },
    { key: "connections", title: "Connections", worst: "highest", ...plain(NUMBER.format) },
    { key: "free_mb", title: "Free disk space", worst: "lowest", ...plain((mb) => size(mb * 1e6)) },
];

/** One server after the other, to leave the connections of the browser to the status. */
function useHistories(cluster: string, servers: string[]): History[] {
    const [histories, setHistories] = useState<History[]>([]);
    useEffect(() => {
        let timer = 0;
        let isOver = false;
        const read = async () => {
            const all: History[] = [];
            for (const server of servers) {
                const answer = await get<History>(urlOf("history", { cluster, server }));
                if (isOver) return;
                if (!answer.isOk) break;
                all.push(answer.body as History);
            }
            if (all.length === servers.length) setHistories(all);
            timer = setTimeout(read, all.length === servers.length ? PERIOD_MS : RETRY_MS);
        };
        void read();
        return () => {
            isOver = true;
            clearTimeout(timer);
        };
    }, [cluster, servers.join("/")]);
    return histories;
}

/** The shortest period that has all samples: a new cluster would be a dot in 24 hours. */
function minutesOf(histories: History[]): number {
    const hasOlder = (h: History, minutes: number) =>
        h.commits.slice(0, (-minutes * 60) / h.step_s).some((n) => n !== null);
    return PERIODS_MINUTES.find((minutes) => !histories.some((h) => hasOlder(h, minutes))) ?? PERIODS_MINUTES.at(-1)!;
}

function Charts({ cluster, histories, minutes }: { cluster: Cluster; histories: History[]; minutes: number }) {
    const first = histories[0]!;
    const skipped = Math.max(0, first.lag_ms.length - (minutes * 60) / first.step_s);
    const time = { startMs: Date.parse(first.start) + skipped * first.step_s * 1000, stepMs: first.step_s * 1000 };
    const marks = incidentsOf(useLive().events)
        .filter((incident) => incident.cluster === cluster.name)
        .flatMap((incident) => marksOf(incident).map((mark) => ({ ...mark, id: incident.id })))
        .filter((mark) => mark.timeMs >= time.startMs)
        .sort((a, b) => a.timeMs - b.timeMs);
    const charts = MEASURES.map(({ key, ...measure }) => {
        const series = histories
            .map((h) => ({
                name: shortName(h.server, cluster.servers),
                colour: cluster.servers.findIndex((s) => s.name === h.server),
                // The count of the current minute is not complete, and would look like a drop.
                values: (key === "commits" ? h[key].with(-1, null) : h[key]).slice(skipped),
            }))
            .filter((s) => s.values.some((value) => value !== null));
        if (series.length > 0) return <Chart key={key} measure={measure} series={series} marks={marks} {...time} />;
        return (
            <p key={key} class="faint">
                {measure.title}: no sample in this period.{key === "free_mb" && " An agent measures it."}
            </p>
        );
    });
    return (
        <>
            <p class="legend">
                <span class="faint">Times in {zone(time.startMs)}</span>
                {marks.map((mark) => (
                    <a key={mark.timeMs} class={`mark ${mark.tone}`} href={linkTo("incidents", mark.id)}>
                        {minute(mark.timeMs)} {mark.text}
                    </a>
                ))}
            </p>
            {charts}
        </>
    );
}

/** Of all servers, or of one. */
export function HistoryPanel({ cluster, only }: { cluster: Cluster; only?: string }) {
    const { outage } = useLive();
    const [chosen, choose] = useState<number>();
    const histories = useHistories(cluster.name, only === undefined ? cluster.servers.map((s) => s.name) : [only]);
    const minutes = chosen ?? minutesOf(histories);
    const choice = (
        <div class="choice" role="group" aria-label="Period">
            {PERIODS_MINUTES.map((n) => (
                <button key={n} aria-pressed={n === minutes} onClick={() => choose(n)}>
                    {n < 60 ? `${n} min` : `${n / 60} h`}
                </button>
            ))}
        </div>
    );
    return (
        <Panel title="History" aside={choice}>
            {histories.length === 0 ? (
                <p class="faint">{outage || "Reading…"}</p>
            ) : (
                <Charts cluster={cluster} histories={histories} minutes={minutes} />
            )}
        </Panel>
    );
}
