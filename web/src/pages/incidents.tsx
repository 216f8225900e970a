// The incidents: their list, and one of them from the fault to the repair.
import { useLive } from "../data/live";
import { linkTo } from "../logic/format";
import { asOfNow, type Incident, incidentsOf, silenceMs } from "../logic/incidents";
import { outcomeOf, startOf, storyOf, titleOf } from "../logic/story";
import { Badge, Heading, Missing, Moment, Panel, State, Table } from "../parts/basics";
import { Timeline } from "../parts/timeline";

const RECENT_N = 5;

function useIncidents(): Incident[] {
    const { events, status } = useLive();
    const clusters = new Map(status.stale ? [] : status.clusters.map((c) => [c.name, c]));
    return incidentsOf(events).map((incident) => asOfNow(incident, clusters.get(incident.cluster)));
}

function Outcome({ incident }: { incident: Incident }) {
    const { text, tone } = outcomeOf(incident);
    return <Badge tone={tone}>{text}</Badge>;
}

function List({ incidents }: { incidents: Incident[] }) {
    const rows = incidents.map((incident) => ({
        key: String(incident.id),
        cells: [
            <a href={linkTo("incidents", incident.id)}>{titleOf(incident)}</a>,
            incident.cluster,
            <Moment time={startOf(incident)} />,
            <Outcome incident={incident} />,
        ],
    }));
    if (rows.length === 0) return <p class="faint">None is on record.</p>;
    return <Table columns={["Incident", "Cluster", "Began", "State"]} rows={rows} />;
}

export function RecentIncidents({ cluster }: { cluster?: string }) {
    const incidents = useIncidents().filter((one) => cluster === undefined || one.cluster === cluster);
    return (
        <Panel title="Recent incidents" aside={<a href={linkTo("incidents")}>All incidents</a>}>
            <List incidents={incidents.slice(0, RECENT_N)} />
        </Panel>
    );
}

export function IncidentsPage() {
    const { events } = useLive();
    const incidents = useIncidents();
    return (
        <>
            <Heading title="Incidents">
                Faults and planned changes, with what was done about them
                {events[0] && (
                    <>
                        . The record begins on <Moment time={events[0].time} />
                    </>
                )}
                .
            </Heading>
            <section class="panel">
                <List incidents={incidents} />
            </section>
        </>
    );
}

export function IncidentPage({ id }: { id: number }) {
    const { events, status } = useLive();
    const incident = useIncidents().find((one) => one.id === id);
    if (incident === undefined && events.length === 0) return <p class="faint">Reading the events…</p>;
    if (incident === undefined) return <Missing>Incident {id} is not among the events that the managers keep.</Missing>;
    const cluster = status.clusters.find((c) => c.name === incident.cluster);
    return (
        <>
            <Heading title={titleOf(incident)} badge={<Outcome incident={incident} />}>
                Cluster <a href={linkTo("clusters", incident.cluster)}>{incident.cluster}</a>
            </Heading>
            <Panel title="In short">
                <dl class="story">
                    {storyOf(incident).map(({ label, text, tone }) => (
                        <div key={label} class={tone ?? "plain"}>
                            <dt>{label}</dt>
                            <dd>{text}</dd>
                        </div>
                    ))}
                    {cluster && (
                        <div class="plain">
                            <dt>The cluster now</dt>
                            <dd>
                                <State state={cluster.state} />{" "}
                                {cluster.text || (cluster.master && `${cluster.master} is the master.`)}
                            </dd>
                        </div>
                    )}
                </dl>
            </Panel>
            <Panel title="Time line">
                <Timeline
                    events={incident.events}
                    faultMs={silenceMs(incident.events[0]!) > 0 ? startOf(incident) : undefined}
                />
            </Panel>
        </>
    );
}
