// All clusters at a glance, those in trouble first.
import { useState } from "preact/hooks";
import { useLive } from "../data/live";
import type { Cluster } from "../data/types";
import { count, duration, linkTo, shortName } from "../logic/format";
import { FLAVOURS, toneOf } from "../logic/words";
import { Alarms } from "../parts/alarms";
import { Facts, Heading, Note, State } from "../parts/basics";
import { outlookOf } from "../parts/outlook";
import { Rings } from "../parts/ring";
import { RecentIncidents } from "./incidents";

/** With more clusters than this, there is a field to find one. */
const FEW = 6;

function urgency(cluster: Cluster): number {
    return ["bad", "busy", "warn", "plain", "good"].indexOf(toneOf(cluster.state));
}

function Card({ cluster }: { cluster: Cluster }) {
    const outlook = outlookOf(cluster, useLive().outage);
    const short = (name: string) => shortName(name, cluster.servers);
    const lags = cluster.servers.flatMap((s) => (s.name === cluster.master || s.delay_s ? [] : (s.lag_ms ?? [])));
    return (
        <li class={`panel card ${toneOf(cluster.state)}`}>
            <header>
                <h2>
                    <a href={linkTo("clusters", cluster.name)}>{cluster.name}</a>
                </h2>
                <State state={cluster.state} />
            </header>
            {cluster.text !== "" && <p class="brief">{cluster.text}</p>}
            <ul class="servers" aria-label="Servers">
                {cluster.servers.map((s) => (
                    <li key={s.name} class={`badge ${toneOf(s.health)}`}>
                        {short(s.name)}
                        <span class={s.health === "ok" ? "unseen" : ""}>: {s.health}</span>
                    </li>
                ))}
            </ul>
            <Facts
                rows={[
                    ["Master", cluster.master && short(cluster.master)],
                    ["Ackers", cluster.master !== null && (cluster.ackers.map(short).join(", ") || "none")],
                    ["Highest lag", lags.length > 0 && duration(Math.max(...lags))],
                    [
                        "Type",
                        `${FLAVOURS.get(cluster.flavour)}${cluster.flavour === "ndb" ? "" : `, ${cluster.durability}`}`,
                    ],
                ]}
            />
            <Note tone={outlook.tone}>{outlook.headline}</Note>
        </li>
    );
}

export function ClustersPage() {
    const { clusters } = useLive().status;
    const [search, setSearch] = useState("");
    const serversN = clusters.flatMap((c) => c.servers).length;
    const troubledN = clusters.filter((c) => c.state !== "ok").length;
    const matches = (c: Cluster) =>
        [c.name, ...c.servers.flatMap((s) => [s.name, s.address])].some((text) =>
            text.toLowerCase().includes(search.trim().toLowerCase()),
        );
    const shown = clusters.filter(matches).sort((a, b) => urgency(a) - urgency(b) || a.name.localeCompare(b.name));
    return (
        <>
            <Heading title="Clusters">
                {clusters.length === 0 ? (
                    <>
                        No cluster is declared yet. Begin with <code>regent cluster check</code>.
                    </>
                ) : (
                    `${count(clusters.length, "cluster")} with ${count(serversN, "server")}` +
                    `: ${troubledN === 0 ? "all ok" : `${troubledN} not ok`}.`
                )}
            </Heading>
            <Alarms />
            {(clusters.length > FEW || search !== "") && (
                <label class="field">
                    Find a cluster or server
                    <input type="search" value={search} onInput={(e) => setSearch(e.currentTarget.value)} />
                </label>
            )}
            <ul class="cards">
                {shown.map((cluster) => (
                    <Card key={cluster.name} cluster={cluster} />
                ))}
            </ul>
            <Rings />
            <RecentIncidents />
        </>
    );
}
