// Lag and commits of the last 24 hours.
import { useEffect, useState } from "preact/hooks";
import { get, urlOf } from "../data/api";
import type { Cluster, History } from "../data/types";
import { duration } from "../logic/format";
import { Panel } from "./basics";
import { Chart } from "./chart";

const PERIOD_MS = 30_000;
const HOURS = [1, 6, 24];
const NUMBER = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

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
            timer = setTimeout(read, PERIOD_MS);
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
function hoursOf(histories: History[]): number {
    const hasOlder = (h: History, hours: number) =>
        h.commits.slice(0, (-hours * 3600) / h.step_s).some((n) => n !== null);
    return HOURS.find((hours) => !histories.some((h) => hasOlder(h, hours))) ?? 24;
}

export function HistoryPanel({ cluster }: { cluster: Cluster }) {
    const [chosen, setHours] = useState<number>();
    const histories = useHistories(
        cluster.name,
        cluster.servers.map((s) => s.name),
    );
    const first = histories[0];
    if (first === undefined)
        return (
            <Panel title="History">
                <p class="faint">Reading…</p>
            </Panel>
        );
    const hours = chosen ?? hoursOf(histories);
    const skipped = Math.max(0, first.lag_ms.length - 1 - (hours * 3600) / first.step_s);
    const time = { startMs: Date.parse(first.start) + skipped * first.step_s * 1000, stepMs: first.step_s * 1000 };
    const series = (some: History[], key: "lag_ms" | "commits") =>
        some.map((h) => ({ name: h.server, values: h[key].slice(skipped) }));
    const writers = histories.filter((h) => cluster.master === null || h.server === cluster.master);
    const choice = (
        <div class="choice" role="group" aria-label="Period">
            {HOURS.map((n) => (
                <button key={n} aria-pressed={n === hours} onClick={() => setHours(n)}>
                    {n} h
                </button>
            ))}
        </div>
    );
    return (
        <Panel title="History" aside={choice}>
            <div class="charts">
                <Chart title="Lag" series={series(histories, "lag_ms")} floor={1000} print={duration} {...time} />
                <Chart
                    title="Commits a minute"
                    series={series(writers, "commits")}
                    floor={10}
                    print={NUMBER.format}
                    {...time}
                />
            </div>
        </Panel>
    );
}
