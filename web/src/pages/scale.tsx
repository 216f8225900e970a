// Scale: add a server, and watch it being provisioned.
import { useLive } from "../data/live";
import type { Action, Host } from "../data/types";
import { linkTo, shortVersion } from "../logic/format";
import { ActionButton, useActions } from "../parts/actions";
import { Heading, Moment, Panel, Pending, State, Table } from "../parts/basics";
import { JobProgress } from "../parts/progress";
import { AgentState, Disk, useHosts } from "./hosts";

function AddButton({ host }: { host: Host }) {
    const query = useActions(host.cluster);
    const judged = query.data?.actions.find((a) => a.command === "server add" && a.server === null);
    if (judged === undefined) return <Pending query={query} />;
    const silent = host.agent?.connected ? {} : { possible: false, reason: "Its agent is silent" };
    const action: Action = { ...judged, server: host.server, ...silent };
    return <ActionButton cluster={host.cluster} action={action} />;
}

function Spares() {
    const query = useHosts();
    if (query.data === undefined) return <Pending query={query} />;
    const rows = query.data.servers
        .filter((host) => !host.declared)
        .map((host) => ({
            key: `${host.cluster}/${host.server}`,
            cells: [
                <>
                    <strong>{host.server}</strong> for {host.cluster}
                    <div class="faint">server version {shortVersion(host.agent?.mysqld_version ?? "")}</div>
                </>,
                <AgentState agent={host.agent} />,
                host.agent && <Disk agent={host.agent} />,
                <AddButton host={host} />,
            ],
        }));
    if (rows.length === 0) return <p class="faint">No host waits. One appears here as soon as its agent runs.</p>;
    return <Table columns={["Host", "Agent", "Disk", "Action"]} rows={rows} />;
}

function Copies() {
    const rows = useLive().status.clusters.flatMap((cluster) =>
        cluster.servers.flatMap(({ name, health, job }) =>
            job?.kind !== "rebuild"
                ? []
                : [
                      {
                          key: `${cluster.name}/${name}`,
                          cells: [
                              <>
                                  <a href={linkTo("clusters", cluster.name, name)}>{name}</a> of {cluster.name}
                              </>,
                              <State state={health} />,
                              <Moment time={job.changed} />,
                              <JobProgress job={job} />,
                          ],
                      },
                  ],
        ),
    );
    if (rows.length === 0) return <p class="faint">No server is being added or rebuilt.</p>;
    return <Table columns={["Server", "State", "Since", "Progress"]} rows={rows} />;
}

export function ScalePage() {
    return (
        <>
            <Heading title="Scale">A new host gets a copy of the data from a replica, and joins its cluster.</Heading>
            <Panel title="Hosts that can be added">
                <Spares />
            </Panel>
            <Panel title="Provisioning">
                <Copies />
            </Panel>
            <Panel title="Prepare a host">
                <p>
                    <a href={linkTo("hosts")}>Host Management</a> and <code>regent host add</code> do it over SSH. By
                    hand:
                </p>
                <ol class="steps">
                    <li>Install the packages of the database server and of Regent there.</li>
                    <li>
                        Make its certificate where the CA is: <code>regent pki issue agent NAME</code>.
                    </li>
                    <li>
                        Name cluster, server and managers in its <code>/etc/regent/agent.yaml</code>.
                    </li>
                    <li>
                        Start the agent: <code>systemctl enable --now regent-agent</code>.
                    </li>
                </ol>
            </Panel>
        </>
    );
}
