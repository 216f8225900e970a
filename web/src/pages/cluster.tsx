// One cluster: whether it could fail over, its servers, what can be done, and its past.
import { useEffect, useRef, useState } from "preact/hooks";
import { useLive } from "../data/live";
import type { Cluster, Server } from "../data/types";
import { duration, sentence } from "../logic/format";
import { FLAVOURS, toneOf } from "../logic/words";
import { ActionList, type Actions, useActions } from "../parts/actions";
import { Facts, Heading, Missing, Note, Panel, State, Table } from "../parts/basics";
import { HistoryPanel } from "../parts/history";
import { Evidence, outlookOf } from "../parts/outlook";
import { JobProgress } from "../parts/progress";
import { Rings } from "../parts/ring";
import { Tree } from "../parts/tree";
import { RecentIncidents } from "./incidents";

function Findings({ cluster }: { cluster: Cluster }) {
    const [isOpen, setOpen] = useState(false);
    const outlook = outlookOf(cluster, useLive().outage);
    const brakes = cluster.brakes.filter((brake) => sentence(brake.text) !== outlook.text);
    return (
        <>
            {cluster.text !== "" && <Note tone={toneOf(cluster.state)}>{sentence(cluster.text)}</Note>}
            <Note tone={outlook.tone}>
                <strong>{outlook.headline}.</strong> {outlook.text}
                {cluster.flavour !== "ndb" && (
                    <details onToggle={(e) => setOpen(e.currentTarget.open)}>
                        <summary>What the managers see</summary>
                        {isOpen && <Evidence cluster={cluster.name} />}
                    </details>
                )}
            </Note>
            {brakes.map((brake) => (
                <Note key={brake.name} tone="warn">
                    {sentence(brake.text)}
                </Note>
            ))}
            {[...(cluster.caveats ?? []), ...(cluster.writers ?? [])].map((text) => (
                <Note key={text} tone="warn">
                    {sentence(text)}
                </Note>
            ))}
            {cluster.advice.map((text) => (
                <Note key={text} tone="plain">
                    <strong>Advice:</strong> {sentence(text)}
                </Note>
            ))}
        </>
    );
}

function ServerPanel({ cluster, server, actions }: { cluster: Cluster; server: Server; actions: Actions }) {
    const others = server.other_channels.map((c) => `${c.name || "unnamed"} from ${c.source}`);
    const element = useRef<HTMLDivElement>(null);
    useEffect(() => element.current?.focus(), [server.name]);
    return (
        <div ref={element} tabIndex={-1}>
            <Panel title={`Server ${server.name}`} aside={<State state={server.health} />}>
                {server.reason !== "" && <Note tone={toneOf(server.health)}>{sentence(server.reason)}</Note>}
                {server.job && (server.job.state === "running" || server.job.retries) && (
                    <JobProgress job={server.job} />
                )}
                <Facts
                    rows={[
                        ["Address", server.address],
                        ["Version", server.version],
                        [
                            "Source",
                            server.source && `${server.source}: receiver ${server.receiver}, applier ${server.applier}`,
                        ],
                        ["Lag", server.source !== null && server.lag_ms !== null && duration(server.lag_ms)],
                        ["Position", server.gtid && <code>{server.gtid}</code>],
                        ["Other channels", others.join(", ")],
                        ["Agent", server.agent === undefined ? "none" : server.agent.connected ? "connected" : "lost"],
                    ]}
                />
                <ActionList cluster={cluster.name} server={server.name} query={actions} />
            </Panel>
        </div>
    );
}

function Nodes({ nodes }: { nodes: NonNullable<Cluster["nodes"]> }) {
    const rows = nodes.map((node) => ({
        key: node.name,
        cells: [
            node.name,
            node.role,
            node.address,
            <>
                <State state={node.health} /> {node.reason}
            </>,
        ],
    }));
    return (
        <Panel title="Nodes">
            <Table columns={["Node", "Role", "Address", "State"]} rows={rows} />
        </Panel>
    );
}

export function ClusterPage({ name, chosen }: { name: string; chosen?: string }) {
    const cluster = useLive().status.clusters.find((c) => c.name === name);
    const actions = useActions(name);
    if (cluster === undefined) return <Missing>There is no cluster {name}.</Missing>;
    const server = cluster.servers.find((s) => s.name === chosen);
    return (
        <>
            <Heading title={cluster.name} badge={<State state={cluster.state} />}>
                {FLAVOURS.get(cluster.flavour)}
                {cluster.flavour !== "ndb" && ` · ${cluster.durability} · epoch ${cluster.epoch}`}
                {cluster.lease && ` · lease of ${duration(cluster.lease.length_ms)}: ${cluster.lease.state}`}
            </Heading>
            <Findings cluster={cluster} />
            <div class="columns">
                <div class="stack">
                    <Panel title="Servers" aside={<span class="faint">Choose one for its details and actions</span>}>
                        <Tree cluster={cluster} chosen={chosen ?? ""} />
                    </Panel>
                    {!!cluster.nodes?.length && <Nodes nodes={cluster.nodes} />}
                </div>
                <div class="stack">
                    {server && <ServerPanel cluster={cluster} server={server} actions={actions} />}
                    <Panel title="What can be done with the cluster">
                        <ActionList cluster={name} server={null} query={actions} />
                    </Panel>
                </div>
                <HistoryPanel cluster={cluster} />
            </div>
            <Rings only={name} />
            <RecentIncidents cluster={name} />
        </>
    );
}
