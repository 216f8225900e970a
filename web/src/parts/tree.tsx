// The servers of a cluster as a tree: each below the one from which it replicates.
import type { Cluster, Server } from "../data/types";
import { duration, linkTo, shortName, shortVersion } from "../logic/format";
import { roleIn } from "../logic/sites";
import { JOBS, toneOf } from "../logic/words";
import { Badge, State } from "./basics";

interface Branch {
    server: Server;
    followers: Branch[];
}

/** The master's tree first; then one for each server that does not reach it, also through a loop of sources. */
function branchesOf(cluster: Cluster): Branch[] {
    const left = new Set(cluster.servers);
    const grow = (server: Server): Branch[] => {
        if (!left.delete(server)) return [];
        const followers = cluster.servers.filter((s) => s.source === server.name);
        return [{ server, followers: followers.sort((a, b) => Number(b.acker) - Number(a.acker)).flatMap(grow) }];
    };
    const rank = (s: Server) =>
        s.name === cluster.master ? 0 : cluster.servers.some((o) => o.name === s.source) ? 2 : 1;
    return cluster.servers.toSorted((a, b) => rank(a) - rank(b)).flatMap(grow);
}

function replication(server: Server, cluster: Cluster): string {
    if (server.read_only === null) return "does not answer";
    const access = server.read_only ? "read-only" : "writable";
    if (cluster.flavour === "ndb") return access;
    if (server.name === cluster.master) return `${access} · semi-sync ${server.semi_sync ? "on" : "off"}`;
    const lag = server.lag_ms === null ? "lag unknown" : `lag ${duration(server.lag_ms)}`;
    return `${access} · ${lag}${server.delay_s ? ` · delayed by ${duration(server.delay_s * 1000)}` : ""}`;
}

function Node({ server, cluster }: { server: Server; cluster: Cluster }) {
    return (
        <a class={`node ${toneOf(server.health)}`} href={linkTo("clusters", cluster.name, server.name)}>
            <span class="line">
                <strong title={server.name}>{shortName(server.name, cluster.servers)}</strong>{" "}
                <span class={`role ${server.role}`}>{roleIn(cluster, server)}</span> <State state={server.health} />
            </span>
            <span class="faint">
                {server.address}
                {server.zone && ` · zone ${server.zone}`}
                {server.promote && ` · promote: ${server.promote}`}
                {server.version && ` · ${shortVersion(server.version)}`}
            </span>
            <span>{replication(server, cluster)}</span>
            {server.acker && server.health !== "waiting" && (
                <span>
                    <Badge tone={server.semi_sync ? "busy" : "warn"}>
                        {server.semi_sync ? "acknowledges commits" : "does not acknowledge now"}
                    </Badge>
                </span>
            )}
            {server.job?.state === "running" && (
                <span>
                    <Badge tone="busy">{JOBS.get(server.job.kind) ?? server.job.kind}</Badge>
                </span>
            )}
        </a>
    );
}

function linkClass(server: Server): string {
    if (server.health === "waiting") return "idle";
    if (server.receiver !== "running" || server.applier !== "running") return "broken";
    return server.acker ? "acker" : "";
}

function Limb({ branch, cluster }: { branch: Branch; cluster: Cluster }) {
    return (
        <li class={linkClass(branch.server)}>
            <Node server={branch.server} cluster={cluster} />
            {branch.followers.length > 0 && (
                <ul aria-label={`Replicas of ${branch.server.name}`}>
                    {branch.followers.map((follower) => (
                        <Limb key={follower.server.name} branch={follower} cluster={cluster} />
                    ))}
                </ul>
            )}
        </li>
    );
}

export function Tree({ cluster }: { cluster: Cluster }) {
    const branches = branchesOf(cluster);
    const attached = cluster.flavour === "ndb" ? [] : branches.filter((b) => b.server.name === cluster.master);
    const apart = branches.filter((b) => !attached.includes(b));
    const list = (some: Branch[], shape: string) =>
        some.length > 0 && (
            <ul class={`tree ${shape}`}>
                {some.map((branch) => (
                    <Limb key={branch.server.name} branch={branch} cluster={cluster} />
                ))}
            </ul>
        );
    return (
        <>
            {list(attached, "")}
            {attached.length > 0 && apart.length > 0 && <h3>Not seen replicating from the master</h3>}
            {list(apart, "apart")}
        </>
    );
}
