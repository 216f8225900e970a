// Sorts the events into incidents: a cause, and all that was done about it, however much later.
//
// The texts of events are part of the replicated state, so every manager has the same, and they can be read here.
import type { LogEvent } from "../data/types";
import { between } from "./format";

/** Other events belong to an incident when they follow its last one within this time. */
const NEAR_MS = 60_000;

export interface Incident {
    /** The index of its first event. */
    id: number;
    cluster: string;
    events: LogEvent[];
    /** What is not over yet, by subject, with the event that began it. */
    open: Map<string, LogEvent>;
}

export interface PlanText {
    kind: string;
    token: number;
    /** The first server that the beginning names. */
    server?: string;
}

export function planOf(event: LogEvent): PlanText | undefined {
    const found =
        event.kind.startsWith("plan.") && /^(\w+) (\d+)(?: begins[^:]*: (?:make )?([^\s,]+))?/.exec(event.text);
    return found ? { kind: found[1]!, token: Number(found[2]), server: found[3] } : undefined;
}

export function jobOf(event: LogEvent): { kind: string; server: string } | undefined {
    const found = event.kind.startsWith("job.") && /^(\w+) of (\S+)/.exec(event.text);
    return found ? { kind: found[1]!, server: found[2]! } : undefined;
}

export function firstWord(event: LogEvent): string {
    return event.text.split(" ")[0]!;
}

const BEGINS = new Set([
    "plan.begin",
    "job.begin",
    "server.quarantined",
    "reign.degraded",
    "reign.unproven",
    "ring.lost",
    "alarm.raised",
    "maintenance.asked",
    "maintenance.on",
    "brake.set",
]);
const ENDS = new Set([
    "plan.done",
    "plan.failed",
    "plan.aborted",
    "job.finished",
    "job.failed",
    "job.aborted",
    "server.cleared",
    "server.removed",
    "reign.proven",
    "ring.returned",
    "alarm.resolved",
    "maintenance.back",
    "brake.released",
]);
const MOVES = new Set(["failover", "switchover", "reopen", "adopt"]);
const REPAIRS = new Set(["degrade", "follow", "close", "rejoin", "attach", "tune", "count"]);

/** Events of one subject belong together. */
function subjectOf(event: LogEvent): string {
    const family = event.kind.split(".")[0]!;
    if (family === "plan") return `plan ${planOf(event)?.token}`;
    if (family === "job") return `job ${jobOf(event)?.server}`;
    if (family === "alarm") return `alarm ${/^\S+ ([^:]+)/.exec(event.text)?.[1]}`;
    if (family === "server" || family === "maintenance") return `${family} ${firstWord(event)}`;
    return family;
}

export function movesMaster(event: LogEvent): boolean {
    return event.kind === "plan.begin" && MOVES.has(planOf(event)?.kind ?? "");
}

function isCause(event: LogEvent): boolean {
    if (event.kind === "plan.begin") return movesMaster(event) || REPAIRS.has(planOf(event)?.kind ?? "");
    if (event.kind === "job.begin") return !["backup", "donate"].includes(jobOf(event)?.kind ?? "");
    return BEGINS.has(event.kind) || ["plan.failed", "job.failed", "hook.veto", "brake.refused"].includes(event.kind);
}

/** True for a further attempt at a move that has failed, and for the switchover of a maintenance. */
function expectsMove(incident: Incident): boolean {
    const last = incident.events.findLast((e) => MOVES.has(planOf(e)?.kind ?? ""));
    if (last !== undefined) return last.kind === "plan.failed" && planOf(last)?.kind !== "switchover";
    return [...incident.open.values()].some((e) => ["maintenance.asked", "alarm.raised"].includes(e.kind));
}

/** The incidents of one cluster. */
class Sorter {
    private owners = new Map<string, Incident>();
    private recent?: Incident;

    constructor(private all: Incident[]) {}

    private find(event: LogEvent): Incident | undefined {
        const server = planOf(event)?.server ?? jobOf(event)?.server;
        const isNear = this.recent !== undefined && between(this.recent.events.at(-1)!.time, event.time) < NEAR_MS;
        const near = isNear ? this.recent : undefined;
        if (movesMaster(event)) return near !== undefined && expectsMove(near) ? near : undefined;
        if (event.kind === "server.quarantined" && this.recent?.events.at(-1)?.index === event.index) return near;
        const owner = this.owners.get(subjectOf(event)) ?? this.owners.get(`server ${server}`);
        if (owner !== undefined) return owner;
        if (planOf(event)?.kind === "protect") return this.owners.get("reign") ?? near;
        const isNewMatter =
            ["maintenance.asked", "maintenance.on", "ring.lost"].includes(event.kind) ||
            (event.kind === "job.begin" && event.text.includes("operator") && near?.open.size === 0);
        return isNewMatter ? undefined : near;
    }

    private end(subject: string): void {
        this.owners.get(subject)?.open.delete(subject);
        this.owners.delete(subject);
    }

    add(event: LogEvent): void {
        let incident = this.find(event);
        if (incident === undefined && !isCause(event)) return;
        if (incident === undefined) {
            incident = { id: event.index, cluster: event.cluster!, events: [], open: new Map() };
            this.all.push(incident);
        }
        incident.events.push(event);
        this.recent = incident;
        const subject = subjectOf(event);
        if (BEGINS.has(event.kind) || ENDS.has(event.kind)) this.end(subject);
        if (planOf(event) !== undefined && event.text.includes("; lossless since")) this.end("reign");
        if (event.kind === "maintenance.off" && firstWord(event) === event.cluster) this.end(subject);
        if (event.kind === "server.removed") this.end(`maintenance ${firstWord(event)}`);
        if (!BEGINS.has(event.kind)) return;
        this.owners.set(subject, incident);
        incident.open.set(subject, event);
    }
}

const sorted = new WeakMap<LogEvent[], Incident[]>();

/** The newest first. */
export function incidentsOf(events: LogEvent[]): Incident[] {
    if (sorted.has(events)) return sorted.get(events)!;
    const all: Incident[] = [];
    const sorters = new Map<string, Sorter>();
    for (const event of events) {
        if (event.cluster === null) continue;
        if (!sorters.has(event.cluster) || event.kind === "cluster.add") sorters.set(event.cluster, new Sorter(all));
        sorters.get(event.cluster)!.add(event);
    }
    sorted.set(events, all.reverse());
    return all;
}
