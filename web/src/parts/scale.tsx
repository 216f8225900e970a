// Scale: add a server, and watch it being provisioned.
import { useLive } from "../data/live";
import type { Action, Host } from "../data/types";
import { linkTo, shortVersion } from "../logic/format";
import { ActionButton, useActions } from "./actions";
import { AddHost } from "./add_host";
import { Moment, Panel, Pending, State, Table } from "./basics";
import { JobProgress } from "./progress";

function AddButton({ host }: { host: Host }) {
    const query = useActions(host.cluster);
    const judged = query.data?.actions.find((a) => a.command === "server add" && a.server === null);
    if (judged === undefined) return <Pending query={query} />;
    const silent = host.agent?.connected ? {} : { possible: false, reason: "Its agent is silent" };
    const action: Action = { ...judged, server: host.server, ...silent };
    return <ActionButton cluster={host.cluster} action={action} />;
}

function Spares({ hosts }: { hosts: Host[] }) {
    const rows = hosts
        .filter((host) => !host.declared)
        .map((host) => ({
            key: `${host.cluster}/${host.server}`,
            cells: [
                <>
                    <strong>{host.server}</strong> for {host.cluster}
                    <div class="faint">server version {shortVersion(host.agent?.mysqld_version ?? "")}</div>
                </>,
                <AddButton host={host} />,
            ],
        }));
    if (rows.length === 0) return <p class="faint">No host waits. One appears here as soon as its agent runs.</p>;
    return <Table columns={["Host", "Action"]} rows={rows} />;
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
    if (rows.length === 0) return null;
    return (
        <Panel title="Provisioning">
            <Table columns={["Server", "State", "Since", "Progress"]} rows={rows} />
        </Panel>
    );
}

export function Scale({ hosts }: { hosts: Host[] }) {
    return (
        <>
            <Panel title="Scale: add a replica">
                <h3>
                    1. Install its host, here or <a href={linkTo("manual", "operate", "agent", "set-it-up")}>by hand</a>
                </h3>
                <AddHost />
                <h3>2. Give it a copy of the data</h3>
                <Spares hosts={hosts} />
            </Panel>
            <Copies />
        </>
    );
}
