// What is wrong now. Badges, counts and the title of the tab all come from here, so that they agree with the banners.
import type { Cluster, Problem, Status } from "../data/types";
import { type Tone, toneOf } from "./words";

export const isSerious = (problem: Problem) => problem.severity !== "info";

/** The worst first. An older leader sends only texts. */
export function problemsOf(cluster: Cluster): Problem[] {
    if (cluster.problems !== undefined) return cluster.problems;
    const texts = [cluster.text, ...cluster.brakes.map((brake) => brake.text)].filter(Boolean);
    const severity = toneOf(cluster.state) === "bad" ? "critical" : "warning";
    const unknown = { server: null, doing: null, command: null, action: null, runbook: null };
    return texts.map((what) => ({ ...unknown, code: cluster.state, severity, what, next: "See the runbook." }));
}

/** The state "ok" says only that the servers work: a brake may be set, for example. */
export function conditionOf(cluster: Cluster): { text: string; tone: Tone } {
    const worst = problemsOf(cluster).find(isSerious);
    const tone =
        worst === undefined || cluster.state === "failing_over" ? toneOf(cluster.state) : toneOf(worst.severity);
    if (cluster.state !== "ok") return { text: cluster.state.replaceAll("_", " "), tone };
    if (cluster.watch) return worst ? { text: "needs attention", tone } : { text: "only watched", tone: "plain" };
    if (cluster.failover?.possible === false) return { text: "no failover", tone: worst ? tone : "warn" };
    return { text: worst ? "needs attention" : "ok", tone };
}

export function worstFirst(clusters: Cluster[]): Cluster[] {
    const rank = (cluster: Cluster) => ["bad", "busy", "warn", "plain", "good"].indexOf(conditionOf(cluster).tone);
    return clusters.toSorted((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name));
}

/** Of everything, in a few words. */
export function summaryOf(status: Status): string {
    if (status.stale) return "no quorum";
    const [worst, ...more] = worstFirst(status.clusters).filter((c) => conditionOf(c).tone !== "good");
    if (worst === undefined) return status.problems?.some(isSerious) ? "managers need attention" : "all ok";
    return `${worst.name}: ${conditionOf(worst).text}${more.length > 0 ? `, ${more.length} more not ok` : ""}`;
}

/** By the state of a cluster that has a problem. One that is still in its ring has interrupted it. */
const RING_STEPS = new Map([
    ["in", "channel heal"],
    ["silent", "channel heal"],
    ["lost", "channel return"],
]);

/** None if one of the banners on the same page has its button. */
export function ringStepOf(state: string, banners: Problem[]): string | undefined {
    const step = RING_STEPS.get(state);
    return banners.some((problem) => problem.action?.operation === step) ? undefined : step;
}
