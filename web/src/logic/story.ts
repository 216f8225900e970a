// An incident in a few sentences: the fault, the repair, the data, and what is left. Each rests on an event.
import type { LogEvent } from "../data/types";
import { between, duration, moment, sentence } from "./format";
import { firstWord, type Incident, jobOf, movesMaster, planOf } from "./incidents";
import { FAULTS, FENCES, PLANS, STEPS, type Tone } from "./words";

export interface Paragraph {
    label: string;
    text: string;
    tone?: Tone;
}

interface Move {
    kind: string;
    from: string;
    to: string;
    verdict: string;
    begin: LogEvent;
    events: LogEvent[];
}

function moveAt(incident: Incident, begin: LogEvent): Move {
    const plan = planOf(begin)!;
    const to = plan.server ?? "";
    const events = incident.events.filter((e) => planOf(e)?.token === plan.token);
    const chosen = events
        .map((e) => /; (?:candidate (\S+?)(?: |;|$)|(\S+) is master of)/.exec(e.text))
        .findLast(Boolean);
    return {
        kind: plan.kind,
        begin,
        events,
        to: chosen?.[1] ?? chosen?.[2] ?? to,
        from: /in place of ([^\s,;]+)/.exec(begin.text)?.[1] ?? to,
        verdict: /verdict (\S+)$/.exec(begin.text)?.[1] ?? "",
    };
}

function movesOf(incident: Incident): Move[] {
    return incident.events.filter(movesMaster).map((begin) => moveAt(incident, begin));
}

const opening = (move: Move) => move.events.find((e) => /: open is done/.test(e.text) || e.kind === "plan.done");
const failure = (move: Move) => move.events.find((e) => e.kind === "plan.failed" || e.kind === "plan.aborted");
const byOperator = (event: LogEvent) => event.text.includes("asked for by an operator");

/** How long the probes of all managers had failed at the decision; 0: not known. */
export function silenceMs(event: LogEvent): number {
    if (!movesMaster(event)) return 0;
    const spans = [...event.evidence.matchAll(/no answer for (\d+) ms/g)].map((found) => Number(found[1]));
    return spans.length > 0 ? Math.min(...spans) : 0;
}

/** Where the time line begins. */
export function startOf(incident: Incident): number {
    return Date.parse(incident.events[0]!.time) - silenceMs(incident.events[0]!);
}

export function titleOf(incident: Incident): string {
    const move = movesOf(incident).at(-1);
    const first = incident.events[0]!;
    const job = jobOf(first);
    if (first.kind.startsWith("maintenance.")) return `Maintenance of ${firstWord(first)}`;
    if (move?.kind === "adopt") return `${move.to} was promoted by hand`;
    if (move !== undefined && move.from === move.to) return `The master ${move.to} was opened again`;
    if (move !== undefined) return `${PLANS.get(move.kind)} from ${move.from} to ${move.to}`;
    if (job !== undefined) return `${job.kind[0]!.toUpperCase()}${job.kind.slice(1)} of ${job.server}`;
    if (first.kind === "ring.lost") return `${incident.cluster} was lost to its ring`;
    if (first.kind === "server.quarantined") return `${firstWord(first)} was quarantined`;
    if (first.kind === "alarm.raised") return `Alarm: ${/^\S+ ([^:]+)/.exec(first.text)?.[1]}`;
    return PLANS.get(planOf(first)?.kind ?? "") ?? first.text.replace(/[:;].*/, "");
}

/** The failure of a plan or job that no later one of its kind has made good. */
function lastFailure(incident: Incident): LogEvent | undefined {
    const kindOf = (e: LogEvent) => planOf(e)?.kind ?? jobOf(e)?.kind;
    return incident.events.findLast(
        (e, i) =>
            /^(plan|job)\.(failed|aborted)$/.test(e.kind) &&
            !incident.events
                .slice(i)
                .some((later) => /\.(done|finished)$/.test(later.kind) && kindOf(later) === kindOf(e)),
    );
}

const isLoss = (event: LogEvent) => planOf(event) !== undefined && event.text.includes("writes may be lost");

export function outcomeOf(incident: Incident): { text: string; tone: Tone } {
    if (incident.events.some(isLoss)) return { text: "writes may be lost", tone: "bad" };
    if ([...incident.open.keys()].some((s) => /^(plan|job) /.test(s))) return { text: "under way", tone: "busy" };
    if (incident.open.size > 0) return { text: "not over", tone: "warn" };
    return lastFailure(incident) !== undefined
        ? { text: "with a failure", tone: "warn" }
        : { text: "over", tone: "good" };
}

function cause(incident: Incident, move: Move | undefined): string {
    const first = incident.events[0]!;
    const at = `On ${moment(startOf(incident))}`;
    if (move?.begin !== first) return `${at}: ${sentence(plainText(first))}`;
    if (byOperator(first)) return `${at} an operator asked for this ${move.kind}. The master was ${move.from}.`;
    const took = silenceMs(first) > 0 ? ` Regent had enough evidence after ${duration(silenceMs(first))}.` : "";
    return `${at} the master ${move.from} ${FAULTS.get(move.verdict) ?? `had the verdict ${move.verdict}`}.${took}`;
}

function repair(first: Move, last: Move): string {
    const opened = opening(last);
    const failed = failure(last);
    if (opened === undefined) return failed !== undefined ? sentence(failed.text) : `The ${last.kind} is under way.`;
    const fence = FENCES.get(/; fence ([\w-]+)/.exec(last.events.map((e) => e.text).join("\n"))?.[1] ?? "");
    const silence = byOperator(first.begin) ? 0 : silenceMs(first.begin);
    const took = duration(between(first.begin.time, opened.time) + silence);
    const since = silence > 0 ? `after the managers had lost ${first.from}` : "after the decision";
    const fenced =
        fence !== undefined && last.from !== last.to ? ` Before that ${last.from} was fenced: ${fence}.` : "";
    return `${last.to} took writes as the master ${took} ${since}.${fenced}`;
}

/** No promise is made without the event that proves it. */
function data(incident: Incident, move: Move): Paragraph[] {
    const label = "The data";
    const loss = incident.events.find(isLoss);
    const saved = incident.events.filter((e) => e.kind.startsWith("salvage.")).map((e) => ` ${sentence(e.text)}`);
    if (loss !== undefined) {
        const why = loss.text.includes("NOT PROVEN")
            ? "an operator accepted a failover without proof"
            : "commits did not wait for an acker at that time";
        return [
            {
                label,
                tone: "bad",
                text:
                    `Acknowledged writes may be lost: ${why}. Keep the data directory of ` +
                    `${move.from}: it may have the only copy.${saved.join("")}`,
            },
        ];
    }
    const has = (words: RegExp) => move.events.some((e) => words.test(e.text));
    const isProven =
        move.kind === "switchover"
            ? has(/both servers are at/)
            : move.kind === "failover" && has(/; fence (acks-revoked|closed),/);
    if (!isProven || opening(move) === undefined) return [];
    const text =
        move.kind === "switchover"
            ? `Nothing was lost: ${move.to} had every transaction of ${move.from}.`
            : `No acknowledged write was lost: ${move.to} had all that the ackers had received.`;
    return [{ label, tone: "good", text: text + saved.join("") }];
}

function afterwards(incident: Incident): Paragraph[] {
    const told = incident.events
        .slice(1)
        .filter(
            (e) =>
                /^(server\.(cleared|removed)|ring\.returned|maintenance\.back|job\.finished|reign\.proven)$/.test(
                    e.kind,
                ) ||
                (e.kind === "plan.done" && e.text.includes("is the backup")),
        );
    const text = told.map((e) => sentence(e.kind === "job.finished" ? `The ${e.text}` : plainText(e))).join(" ");
    return told.length > 0 ? [{ label: "Afterwards", text }] : [];
}

function left(incident: Incident): Paragraph {
    const failed = lastFailure(incident);
    const texts = [...incident.open.values(), ...(failed ? [failed] : [])].map((e) => sentence(e.text));
    const took = duration(Date.parse(incident.events.at(-1)!.time) - startOf(incident));
    if (texts.length === 0) return { label: "Left to do", tone: "good", text: `Nothing. It was over after ${took}.` };
    return { label: "Left to do", tone: "warn", text: texts.join(" ") };
}

export function storyOf(incident: Incident): Paragraph[] {
    const moves = movesOf(incident);
    const [first, last] = [moves[0], moves.at(-1)];
    const moved =
        first && last ? [{ label: "What Regent did", text: repair(first, last) }, ...data(incident, last)] : [];
    return [
        { label: "What happened", text: cause(incident, first) },
        ...moved,
        ...afterwards(incident),
        left(incident),
    ];
}

/** Without the number of its plan, which a heading shows. */
export function plainText(event: LogEvent): string {
    if (planOf(event) === undefined) return event.text;
    return event.text
        .replace(/^\w+ \d+(: (done(; |$)|\w+ is done, \w+ begins(; |$))?| begins[^:]*: )/, "")
        .replace(/; verdict \S+$/, "");
}

/** What an event means, where its own text does not say that. 'before': the previous event of its plan. */
export function headlineOf(event: LogEvent, before: LogEvent | undefined): string {
    const plan = planOf(event);
    if (plan === undefined) return "";
    const name = PLANS.get(plan.kind) ?? plan.kind;
    if (event.kind === "plan.begin") return `${name} (plan ${plan.token})`;
    if (event.kind !== "plan.step" && event.kind !== "plan.done") return `Plan ${plan.token} did not succeed`;
    const step = /(\w+) is done/.exec(event.text)?.[1] ?? /(\w+) begins/.exec(before?.text ?? "")?.[1];
    const fallback = event.kind === "plan.done" ? `Plan ${plan.token} is done` : step ? `Step ${step} is done` : "";
    return STEPS.get(`${plan.kind} ${step}`) ?? fallback;
}
