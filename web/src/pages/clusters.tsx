// All clusters at a glance, those in trouble first.
import { useState } from "preact/hooks";
import { useLive } from "../data/live";
import type { Cluster } from "../data/types";
import { count, duration, linkTo, sentence, shortName } from "../logic/format";
import { conditionOf, problemsOf, summaryOf, worstFirst } from "../logic/problems";
import { isStandby, siteOf } from "../logic/sites";
import { FLAVOURS, toneOf } from "../logic/words";
import { Alarms } from "../parts/alarms";
import { Facts, Heading, Note } from "../parts/basics";
import { outlookOf } from "../parts/outlook";
import { Condition, Problems } from "../parts/problems";
import { Rings } from "../parts/ring";
import { RecentIncidents } from "./incidents";

/** With more clusters than this, there is a field to find one. */
const FEW = 6;

function Card({ cluster }: { cluster: Cluster }) {
    const outlook = outlookOf(cluster, useLive().outage);
    const short = (name: string) => shortName(name, cluster.servers);
    const [worst, ...more] = problemsOf(cluster);
    const durability = cluster.flavour === "ndb" || cluster.watch ? "" : `, ${cluster.durability}`;
    const lags = cluster.servers.flatMap((s) => (s.name === cluster.master || s.delay_s ? [] : (s.lag_ms ?? [])));
    return (
        <li class={`panel card ${conditionOf(cluster).tone}`}>
            <header>
                <h2>
                    <a href={linkTo("clusters", cluster.name)}>{cluster.name}</a>
                </h2>
                <Condition cluster={cluster} />
            </header>
            {worst && (
                <p>
                    {sentence(worst.what)} {more.length > 0 && <span class="faint">And {more.length} more.</span>}
                </p>
            )}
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
                    ["Site", siteOf(cluster)],
                    [isStandby(cluster) ? "Head" : "Master", cluster.master && short(cluster.master)],
                    [
                        "Semi-sync",
                        cluster.master !== null && !cluster.watch && (cluster.ackers.map(short).join(", ") || "none"),
                    ],
                    ["Highest lag", lags.length > 0 && duration(Math.max(...lags))],
                    ["Type", `${FLAVOURS.get(cluster.flavour)}${durability}`],
                ]}
            />
            <Note tone={outlook.tone}>{outlook.headline}</Note>
        </li>
    );
}

export function ClustersPage() {
    const { status, outage } = useLive();
    const { clusters } = status;
    const [search, setSearch] = useState("");
    const serversN = clusters.flatMap((c) => c.servers).length;
    const matches = (c: Cluster) =>
        [c.name, ...c.servers.flatMap((s) => [s.name, s.address])].some((text) =>
            text.toLowerCase().includes(search.trim().toLowerCase()),
        );
    const shown = worstFirst(clusters.filter(matches));
    return (
        <>
            <Heading
                title="Clusters"
                badge={
                    <a class="aside" href={linkTo("configure")}>
                        New cluster
                    </a>
                }
            >
                {clusters.length === 0 ? (
                    <>
                        No cluster is declared yet. <a href={linkTo("manual", "start", "adopt")}>Adopt one that runs</a>
                        , or make a new one.
                    </>
                ) : (
                    `${count(clusters.length, "cluster")} with ${count(serversN, "server")}` +
                    (outage === "" ? ` · ${summaryOf(status)}` : "")
                )}
            </Heading>
            {outage === "" && <Problems problems={status.problems} />}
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
            <Alarms />
            <Rings />
            <RecentIncidents />
        </>
    );
}
