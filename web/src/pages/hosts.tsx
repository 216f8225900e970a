// Each database host, with its agent, versions and disk; and the way to one more.
import { urlOf } from "../data/api";
import { useLive } from "../data/live";
import { useQuery } from "../data/query";
import type { Host, Server } from "../data/types";
import { count, duration, hostOf, linkTo, shortVersion, size } from "../logic/format";
import { roleName } from "../logic/words";
import { AgentState, Disk } from "../parts/agent";
import { Heading, Moment, Note, Panel, Pending, type Row, State, Table, Term } from "../parts/basics";
import { Scale } from "../parts/scale";

function rowOf({ cluster, server: name, declared, agent }: Host, server: Server | undefined): Row {
    const version = shortVersion(server?.version ?? agent?.mysqld_version ?? "");
    return {
        key: `${cluster}/${name}`,
        cells: [
            <>
                {declared ? <a href={linkTo("clusters", cluster, name)}>{name}</a> : name}
                <div class="faint">
                    {server && hostOf(server.address)}
                    {agent?.holds_vip && ", has the virtual IP"}
                </div>
            </>,
            <>
                {cluster}
                <div class="faint">{server ? roleName(server.role) : "not added yet"}</div>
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

export function Backups({ hosts }: { hosts: Host[] }) {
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
    const query = useQuery<{ servers: Host[] }>(urlOf("agent list"), 2000);
    const hosts = query.data?.servers ?? [];
    const serverOf = (host: Host) =>
        clusters.find((c) => c.name === host.cluster)?.servers.find((s) => s.name === host.server);
    const problems = hosts.flatMap((host) => (host.agent?.problems ?? []).map((text) => ({ host, text })));
    return (
        <>
            <Heading title="Hosts">
                {count(hosts.length, "host")}, {hosts.filter((host) => host.agent?.connected).length} with an agent at
                work. An <Term word="agent" /> restarts and rebuilds its server; a failover needs none.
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
            <Scale hosts={hosts} />
            <Backups hosts={hosts} />
        </>
    );
}
