// Clusters that replicate to each other, on a circle, with a table that says the same.
import { urlOf } from "../data/api";
import { useQuery } from "../data/query";
import type { Channel, Channels, Cluster, Problem } from "../data/types";
import { duration, linkTo } from "../logic/format";
import { problemsOf, ringStepOf } from "../logic/problems";
import { Circle, NODE_RADIUS, type Ring, ringsOf } from "../logic/rings";
import { toneOf } from "../logic/words";
import { Panel, State, Table } from "./basics";
import { StepButton } from "./problems";

const TONES = ["good", "warn", "bad", "busy", "plain"];

function isDetour(channel: Channel): boolean {
    return channel.source_cluster !== "" && channel.source_cluster !== channel.from;
}

function shorten(name: string): string {
    return name.length > 10 ? `${name.slice(0, 9)}…` : name;
}

function Drawing({ ring, clusters }: { ring: Ring; clusters: Channels["clusters"] }) {
    const circle = new Circle(ring.clusters.length);
    const half = circle.radius + NODE_RADIUS + 4;
    const arrow = (from: string, to: string, tone: string, isIdle: boolean) =>
        ring.clusters.includes(from) && (
            <path
                class={`arrow ${tone} ${isIdle ? "idle" : ""}`}
                marker-end={`url(#head-${tone})`}
                d={circle.arrow(ring.clusters.indexOf(from), ring.clusters.indexOf(to))}
            />
        );
    return (
        <svg
            class="ring"
            viewBox={`${-half} ${-half} ${2 * half} ${2 * half}`}
            role="img"
            aria-label={`The channels between ${ring.clusters.join(", ")}; the table lists them`}
        >
            {TONES.map((tone) => (
                <marker
                    key={tone}
                    id={`head-${tone}`}
                    class={tone}
                    viewBox="0 0 10 10"
                    refX="8"
                    refY="5"
                    orient="auto"
                    markerWidth="4.5"
                    markerHeight="4.5"
                >
                    <path d="M0 0 10 5 0 10z" />
                </marker>
            ))}
            {ring.channels.map((c) => (
                <g key={c.name}>
                    {arrow(c.from, c.to, isDetour(c) ? "plain" : toneOf(c.state), c.state !== "ok")}
                    {isDetour(c) && arrow(c.source_cluster, c.to, toneOf(c.state), false)}
                </g>
            ))}
            {ring.clusters.map((name, place) => {
                const { state, master } = clusters.find((c) => c.name === name) ?? { state: "unknown", master: "" };
                const detail = state === "in" ? master : state.replace("_", " ");
                return (
                    <g key={name} class={`stop ${toneOf(state)}`} transform={`translate(${circle.centre(place)})`}>
                        <circle r={NODE_RADIUS}>
                            <title>{name}</title>
                        </circle>
                        <text y={detail === "" ? 5 : -1}>{shorten(name)}</text>
                        <text y="15" class="detail">
                            {shorten(detail)}
                        </text>
                    </g>
                );
            })}
        </svg>
    );
}

function ChannelTable({ channels }: { channels: Channel[] }) {
    const cluster = (name: string) => <a href={linkTo("clusters", name)}>{name}</a>;
    const rows = channels.map((c) => ({
        key: c.name,
        cells: [
            <>
                {cluster(c.from)} → {cluster(c.to)}
                <div class="faint">{c.name}</div>
            </>,
            <>
                <State state={c.state} />
                <div>{c.problem}</div>
            </>,
            c.source_server && `${c.source_server}${isDetour(c) ? ` of ${c.source_cluster}` : ""} → ${c.sink_server}`,
            c.lag_ms !== null && duration(c.lag_ms),
        ],
    }));
    return <Table columns={["Channel", "State", "Servers", "Lag"]} rows={rows} />;
}

function Trouble({ name, state, problem, banners }: Channels["clusters"][number] & { banners: Problem[] }) {
    const command = ringStepOf(state, banners);
    return (
        <div class={`note problem ${state === "in" ? "bad" : toneOf(state)}`}>
            <div>
                <p>
                    <strong>{name}:</strong> {problem}
                </p>
            </div>
            {command && (
                <div class="buttons">
                    <StepButton request={{ command, cluster: name, server: null }} />
                </div>
            )}
        </div>
    );
}

/** All rings, or that of one cluster. */
export function Rings({ only }: { only?: Cluster }) {
    const { data } = useQuery<Channels>(urlOf("channel list"), 2000);
    const rings = ringsOf(data?.channels ?? []).filter(
        (ring) => only === undefined || ring.clusters.includes(only.name),
    );
    return (
        <>
            {data &&
                rings.map((ring) => (
                    <Panel key={ring.clusters[0]} title={`Channels between ${ring.clusters.join(", ")}`}>
                        {data.clusters
                            .filter((c) => c.problem !== "" && ring.clusters.includes(c.name))
                            .map((c) => (
                                <Trouble key={c.name} {...c} banners={c.name === only?.name ? problemsOf(only) : []} />
                            ))}
                        <div class="beside">
                            <Drawing ring={ring} clusters={data.clusters} />
                            <ChannelTable channels={ring.channels} />
                        </div>
                    </Panel>
                ))}
        </>
    );
}
