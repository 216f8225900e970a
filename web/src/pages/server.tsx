// One server: what a DBA looks up, and all that can be done with it.
import { urlOf } from "../data/api";
import { useLive } from "../data/live";
import { useQuery } from "../data/query";
import type { Cluster, Server, ServerFacts } from "../data/types";
import { duration, linkTo, sentence } from "../logic/format";
import { problemsOf } from "../logic/problems";
import { toneOf } from "../logic/words";
import { ActionList, useActions } from "../parts/actions";
import { Facts, Heading, Missing, Note, Panel, Pending, State, Term } from "../parts/basics";
import { HistoryPanel } from "../parts/history";
import { Problems } from "../parts/problems";
import { JobProgress } from "../parts/progress";
import { Backups } from "./hosts";

const COMMANDS = {
    Operation: ["maintenance off", "maintenance on", "server start", "server stop", "server restart", "server cancel"],
    Role: ["switchover", "failover", "server rejoin", "server trust"],
    Data: ["backup take", "backup restore", "server rebuild", "verify"],
    Registration: ["server enrol", "server rename", "server move", "server remove", "agent forget"],
};

interface Props {
    cluster: Cluster;
    server: Server;
}

function Sheet({ cluster, server }: Props) {
    const query = useQuery<ServerFacts>(urlOf("server show", { cluster: cluster.name, server: server.name }), 2000);
    if (query.data === undefined) return <Pending query={query} />;
    const { facts, answers, age_ms } = query.data;
    const groups = [...new Set(facts.map((fact) => fact.group))];
    return (
        <>
            {!answers && age_ms !== null && (
                <Note tone="plain">
                    These values are {duration(age_ms)} old: {server.name} has not answered since.
                </Note>
            )}
            <div class="sheet">
                {groups.map((group) => (
                    <Panel key={group} title={group}>
                        <Facts rows={facts.filter((f) => f.group === group).map((f) => [f.label, f.text])} />
                    </Panel>
                ))}
                {server.other_channels.length > 0 && (
                    <Panel title="Other channels">
                        <Facts rows={server.other_channels.map((c) => [c.name || "unnamed", `from ${c.source}`])} />
                    </Panel>
                )}
            </div>
        </>
    );
}

function Findings({ cluster, server }: Props) {
    const problems = problemsOf(cluster).filter((problem) => problem.server === server.name);
    return (
        <>
            <Problems problems={problems} cluster={cluster.name} />
            {problems.length === 0 && server.reason !== "" && (
                <Note tone={toneOf(server.health)}>{sentence(server.reason)}</Note>
            )}
            {server.job && (server.job.state === "running" || server.job.retries) && <JobProgress job={server.job} />}
        </>
    );
}

export function ServerPage({ clusterName, name }: { clusterName: string; name: string }) {
    const cluster = useLive().status.clusters.find((c) => c.name === clusterName);
    const server = cluster?.servers.find((s) => s.name === name);
    const actions = useActions(clusterName);
    if (cluster === undefined || server === undefined)
        return (
            <Missing>
                There is no server {name} in {clusterName}.
            </Missing>
        );
    return (
        <>
            <Heading title={name} badge={<State state={server.health} />}>
                {server.role === "backup" ? <Term word="backup master" /> : server.role} of{" "}
                <a href={linkTo("clusters", clusterName)}>{clusterName}</a>
                {server.acker && (
                    <>
                        {" "}
                        · <Term word="semi-sync replica" />
                    </>
                )}
            </Heading>
            <Findings cluster={cluster} server={server} />
            <Sheet cluster={cluster} server={server} />
            <Panel title={`What can be done with ${name}`}>
                <div class="groups">
                    {Object.entries(COMMANDS).map(([group, commands]) => (
                        <div key={group} class="stack">
                            <h3>{group}</h3>
                            <ActionList cluster={cluster} server={name} commands={commands} query={actions} />
                        </div>
                    ))}
                </div>
            </Panel>
            <HistoryPanel cluster={cluster} only={name} />
            <Backups hosts={[{ cluster: clusterName, server: name, declared: true, agent: server.agent }]} />
        </>
    );
}
