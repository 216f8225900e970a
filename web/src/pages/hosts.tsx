// Host Management: each database host, with its agent, versions and disk.
import { urlOf } from "../data/api";
import { useLive } from "../data/live";
import { type Query, useQuery } from "../data/query";
import type { Agent, Host, Server } from "../data/types";
import { count, duration, hostOf, linkTo, shortVersion, size } from "../logic/format";
import { AddHost } from "../parts/add_host";
import { Badge, Heading, Moment, Note, Panel, Pending, type Row, State, Table } from "../parts/basics";

/** As the alarm `disk`. */
const LOW_SHARE = 0.1;

export function useHosts(): Query<{ servers: Host[] }> {
    return useQuery(urlOf("agent list"), 2000);
}

export function Disk({ agent }: { agent: Agent }) {
    if (agent.disk_bytes === 0) return <span class="faint">not known</span>;
    return (
        <>
            <meter
                aria-label="Disk in use"
                max={agent.disk_bytes}
                value={agent.disk_bytes - agent.free_bytes}
                high={agent.disk_bytes * (1 - LOW_SHARE)}
                optimum={0}
            />
            <div>
                {size(agent.free_bytes)} free of {size(agent.disk_bytes)}
            </div>
            <div class="faint">data: {size(agent.data_bytes)}</div>
        </>
    );
}

export function AgentState({ agent }: { agent?: Agent }) {
    if (agent === undefined) return <Badge tone="plain">no agent</Badge>;
    return (
        <>
            {agent.connected ? (
                <Badge tone="good">connected</Badge>
            ) : (
                <Badge tone="bad">silent for {duration(agent.age_ms)}</Badge>
            )}
            <div class="faint">version {agent.version}</div>
        </>
    );
}

function rowOf({ cluster, server: name, declared, agent }: Host, server: Server | undefined): Row {
    const version = shortVersion(server?.version ?? agent?.mysqld_version ?? "");
    return {
        key: `${cluster}/${name}`,
        cells: [
            <>
                <a href={declared ? linkTo("clusters", cluster, name) : linkTo("scale")}>{name}</a>
                <div class="faint">
                    {server && hostOf(server.address)}
                    {agent?.holds_vip && ", has the virtual IP"}
                </div>
            </>,
            <>
                {cluster}
                <div class="faint">{server?.role ?? "not added yet"}</div>
            </>,
            <>
                {server && <State state={server.health} />}
                <div class="faint">{version && `version ${version}`}</div>
            </>,
            <AgentState agent={agent} />,
            agent && <Disk agent={agent} />,
            agent && (
                <>
                    <div>synced write: {(agent.sync_us / 1000).toFixed(1)} ms</div>
                    <div class="faint">clock: {duration(Math.abs(agent.clock_ms))} off</div>
                </>
            ),
        ],
    };
}

function Backups({ hosts }: { hosts: Host[] }) {
    const rows = hosts.flatMap((host) =>
        (host.agent?.backups ?? []).map((backup) => ({
            key: `${host.cluster}/${host.server}/${backup.name}`,
            cells: [
                backup.name,
                `${host.server} of ${host.cluster}`,
                <Moment time={backup.time} />,
                size(backup.bytes),
            ],
        })),
    );
    if (rows.length === 0) return null;
    return (
        <Panel title="Backups">
            <Table columns={["Backup", "Host", "Taken", "Size"]} rows={rows} />
        </Panel>
    );
}

export function HostsPage() {
    const { clusters } = useLive().status;
    const query = useHosts();
    const hosts = query.data?.servers ?? [];
    const serverOf = (host: Host) =>
        clusters.find((c) => c.name === host.cluster)?.servers.find((s) => s.name === host.server);
    const problems = hosts.flatMap((host) => (host.agent?.problems ?? []).map((text) => ({ host, text })));
    return (
        <>
            <Heading title="Host Management">
                {count(hosts.length, "host")}, {hosts.filter((host) => host.agent?.connected).length} with an agent at
                work. An agent restarts and rebuilds its server; a failover needs none.
            </Heading>
            {problems.map(({ host, text }, i) => (
                <Note key={i} tone="warn">
                    <strong>
                        {host.server} of {host.cluster}:
                    </strong>{" "}
                    {text}
                </Note>
            ))}
            <section class="panel">
                {query.data === undefined ? (
                    <Pending query={query} />
                ) : (
                    <Table
                        columns={["Host", "Cluster", "Server", "Agent", "Disk", "Timing"]}
                        rows={hosts.map((host) => rowOf(host, serverOf(host)))}
                    />
                )}
            </section>
            <Panel title="A new host">
                <AddHost />
            </Panel>
            <Backups hosts={hosts} />
        </>
    );
}
