// The incidents: their list, and one of them from the fault to the repair.
import { useLive } from "../data/live";
import { linkTo } from "../logic/format";
import { asOfNow, type Incident, incidentsOf, silenceMs } from "../logic/incidents";
import { problemsOf } from "../logic/problems";
import { briefOf, outcomeOf, startOf, storyOf, titleOf } from "../logic/story";
import { Badge, Heading, Missing, Moment, Panel, Table } from "../parts/basics";
import { Condition, Problems } from "../parts/problems";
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

function cellsOf(incident: Incident) {
    const { cause, outage, loss, actors } = briefOf(incident);
    return [
        <>
            <a href={linkTo("incidents", incident.id)}>{titleOf(incident)}</a>
            <div class="faint">
                {incident.cluster}, <Moment time={startOf(incident)} />
            </div>
        </>,
        <span class="brief">{cause}</span>,
        <span class="whole">{outage}</span>,
        loss === "possible" ? <Badge tone="bad">{loss}</Badge> : <span class="whole">{loss}</span>,
        actors,
        <Outcome incident={incident} />,
    ];
}

function List({ incidents }: { incidents: Incident[] }) {
    const { lacksEvents } = useLive();
    const rows = incidents.map((incident) => ({ key: String(incident.id), cells: cellsOf(incident) }));
    if (rows.length === 0)
        return <p class="faint">{lacksEvents ? "Not known without the events." : "None is on record."}</p>;
    return <Table columns={["Incident", "Cause", "Outage", "Data loss", "Who acted", "State"]} rows={rows} />;
}

/** The list is made of what Regent did, so it lacks these. */
function Watched() {
    const clusters = useLive().status.clusters.filter((c) => c.watch?.incidents);
    return (
        <>
            {clusters.map(({ name }) => (
                <p key={name}>
                    The page of <a href={linkTo("clusters", name)}>{name}</a>, which is only watched, has its incidents.
                </p>
            ))}
        </>
    );
}

export function RecentIncidents({ cluster }: { cluster?: string }) {
    const incidents = useIncidents().filter((one) => cluster === undefined || one.cluster === cluster);
    return (
        <Panel title="Recent incidents" aside={<a href={linkTo("incidents")}>All incidents</a>}>
            <List incidents={incidents.slice(0, RECENT_N)} />
            {cluster === undefined && <Watched />}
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
                <Watched />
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
                                <Condition cluster={cluster} />{" "}
                                {cluster.state !== "no_master" && cluster.master && `${cluster.master} is the master.`}
                            </dd>
                        </div>
                    )}
                </dl>
            </Panel>
            {cluster && incident.open.size > 0 && <Problems problems={problemsOf(cluster)} cluster={cluster.name} />}
            <Panel title="Time line">
                <Timeline
                    events={incident.events}
                    faultMs={silenceMs(incident.events[0]!) > 0 ? startOf(incident) : undefined}
                />
            </Panel>
        </>
    );
}
