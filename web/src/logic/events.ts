// One event for a reader: how serious it is, and who acted.
import type { LogEvent } from "../data/types";
import { endsOpen, isLoss, says } from "./incidents";
import { type Tone, toneOf } from "./words";

export const severityOf = (event: LogEvent) => event.severity ?? (isLoss(event) ? "critical" : "info");

export function toneOfEvent(event: LogEvent): Tone {
    if (severityOf(event) !== "info") return toneOf(severityOf(event));
    if (/\.(done|finished|cleared|proven|returned|resolved|back)$/.test(event.kind) || endsOpen(event)) return "good";
    return event.kind.endsWith(".begin") ? "busy" : "plain";
}

/** There are many of these, and they say only that all goes as planned. */
export function isRoutine(event: LogEvent): boolean {
    return ["plan.step", "job.step", "hook.done"].includes(event.kind) && severityOf(event) === "info";
}

/** `by` has "api:NAME", or "certificate:NAME" and "login:NAME" with a blank between them. */
function nameOf(by: string): string {
    if (by.startsWith("api:")) return by.slice("api:".length);
    const [, certificate, login] = /^(?:certificate:(\S+) ?)?(?:login:(\S+))?$/.exec(by) ?? [];
    const person = login === undefined || login === "?" ? "an operator" : login;
    return certificate === undefined ? person : `${person} (certificate ${certificate})`;
}

/** What Regent never does by itself. */
const OPERATOR_CODES = [
    "asked_by_operator",
    "brake_released",
    "by_operator",
    "gone_for_good",
    "job_ordered",
    "maintenance_asked",
    "maintenance_of_all",
    "ring_heal",
    "server_moved",
    "server_renamed",
    "trusted",
    "verify_cancelled",
];

/** The events of an older group name no user. */
export function actorOf(event: LogEvent): string {
    if (event.by) return nameOf(event.by);
    const isAsked = OPERATOR_CODES.some((code) => says(event, code));
    return isAsked || /^(note|cluster\.|channel\.|limits\.)/.test(event.kind) ? "an operator" : "Regent";
}
