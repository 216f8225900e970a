// One cluster: whether it could fail over, its servers, what can be done, and its past.
import { useLive } from "../data/live";
import type { Cluster } from "../data/types";
import { capitalised, count, duration, sentence } from "../logic/format";
import { isSerious, problemsOf } from "../logic/problems";
import { siteOf } from "../logic/sites";
import { FLAVOURS } from "../logic/words";
import { ActionList, useActions } from "../parts/actions";
import { Heading, Missing, Moment, Note, Panel, State, Table, Term } from "../parts/basics";
import { HistoryPanel } from "../parts/history";
import { OpinionsPanel } from "../parts/opinions";
import { Evidence, outlookOf } from "../parts/outlook";
import { Condition, Problems } from "../parts/problems";
import { Rings } from "../parts/ring";
import { StorePanel } from "../parts/store";
import { Tree } from "../parts/tree";
import { WhatIfPanel } from "../parts/whatif";
import { RecentIncidents } from "./incidents";

/** Plans come and go, so "plan abort" is the last: it moves no other button. */
const COMMANDS = [
    "adopt",
    "ack",
    "cluster resume",
    "maintenance off",
    "switchover",
    "failover",
    "maintenance on",
    "cluster pause",
    "verify",
    "verification cancel",
    "backup take",
    "backup prove",
    "note",
    "plan abort",
];

function Findings({ cluster }: { cluster: Cluster }) {
    const outlook = outlookOf(cluster, useLive().outage);
    const problems = problemsOf(cluster);
    // A banner has the reason already, and the next step.
    const isTold = outlook.tone === "bad" && problems.some(isSerious);
    const advice = [...(cluster.privileged ?? cluster.writers ?? []), ...cluster.advice];
    return (
        <>
            <Problems problems={problems} cluster={cluster.name} />
            <Note tone={isTold ? "plain" : outlook.tone}>
                <strong>{outlook.headline}.</strong> {!isTold && outlook.text}
                {cluster.caveats?.map((text) => (
                    <p key={text}>{sentence(capitalised(text))}</p>
                ))}
                {cluster.flavour !== "ndb" && <Evidence cluster={cluster.name} remark={isTold ? outlook.text : ""} />}
                {advice.length > 0 && (
                    <details>
                        <summary>{count(advice.length, "point")} of advice</summary>
                        <ul class="steps">
                            {advice.map((text) => (
                                <li key={text}>{sentence(text)}</li>
                            ))}
                        </ul>
                    </details>
                )}
            </Note>
        </>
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

export function ClusterPage({ name }: { name: string }) {
    const cluster = useLive().status.clusters.find((c) => c.name === name);
    const actions = useActions(name);
    if (cluster === undefined) return <Missing>There is no cluster {name}.</Missing>;
    const { verification } = cluster;
    return (
        <>
            <Heading title={cluster.name} badge={<Condition cluster={cluster} />}>
                {FLAVOURS.get(cluster.flavour)}
                {cluster.flavour !== "ndb" && !cluster.watch && (
                    <>
                        {" "}
                        · {cluster.durability === "async" ? (
                            "async"
                        ) : (
                            <Term word="lossless">{cluster.durability}</Term>
                        )}{" "}
                        · <Term word="epoch" /> {cluster.epoch}
                    </>
                )}
                {cluster.site && ` · ${siteOf(cluster)}`}
                {cluster.lease && ` · lease of ${duration(cluster.lease.length_ms)}: ${cluster.lease.state}`}
            </Heading>
            <Findings cluster={cluster} />
            <div class="columns">
                <div class="stack">
                    <Panel title="Servers" aside={<span class="faint">Choose one for its details and actions</span>}>
                        <Tree cluster={cluster} />
                    </Panel>
                    {!!cluster.nodes?.length && <Nodes nodes={cluster.nodes} />}
                    {cluster.backups && <StorePanel store={cluster.backups} />}
                    {verification && (
                        <Panel title="Last verification" aside={<State state={verification.state} />}>
                            <p>
                                <Moment time={verification.began} />: {sentence(verification.text)}
                            </p>
                        </Panel>
                    )}
                </div>
                <Panel title="What can be done with the cluster">
                    <ActionList
                        cluster={cluster}
                        server={null}
                        commands={cluster.watch ? ["note"] : COMMANDS}
                        query={actions}
                    />
                </Panel>
            </div>
            {cluster.watch && <OpinionsPanel cluster={name} />}
            <WhatIfPanel cluster={name} />
            <HistoryPanel cluster={cluster} />
            <Rings only={cluster} />
            {!cluster.watch && <RecentIncidents cluster={name} />}
        </>
    );
}
