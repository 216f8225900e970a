// Lag and commits of the last 24 hours.
import { useEffect, useState } from "preact/hooks";
import { get, urlOf } from "../data/api";
import type { Cluster, History } from "../data/types";
import { duration, shortName } from "../logic/format";
import { Panel } from "./basics";
import { Chart } from "./chart";

const PERIOD_MS = 30_000;
const RETRY_MS = 3000;
const HOURS = [1, 6, 24];
/** The axis has four parts, each of whole minutes. */
const YOUNG_MINUTES = [8, 16, 32];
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
        h.commits.slice(0, (-minutes * 60) / h.step_s - 1).some((n) => n !== null);
    const periods = [...YOUNG_MINUTES, ...HOURS.map((hours) => hours * 60)];
    return periods.find((minutes) => !histories.some((h) => hasOlder(h, minutes))) ?? periods.at(-1)!;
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
    const minutes = chosen === undefined ? minutesOf(histories) : chosen * 60;
    const skipped = Math.max(0, first.lag_ms.length - 1 - (minutes * 60) / first.step_s);
    const time = { startMs: Date.parse(first.start) + skipped * first.step_s * 1000, stepMs: first.step_s * 1000 };
    const series = (some: History[], key: "lag_ms" | "commits") =>
        some.map((h) => ({ name: shortName(h.server, cluster.servers), values: h[key].slice(skipped) }));
    const writers = histories.filter((h) => cluster.master === null || h.server === cluster.master);
    const choice = (
        <div class="choice" role="group" aria-label="Period">
            {HOURS.map((n) => (
                <button key={n} aria-pressed={n * 60 === minutes} onClick={() => setHours(n)}>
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
