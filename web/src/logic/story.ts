// An incident in a few sentences: the fault, the repair, the data, and what is left. Each rests on an event.
import type { LogEvent } from "../data/types";
import { actorOf } from "./events";
import { between, capitalised, duration, moment, sentence } from "./format";
import {
    alarmOf,
    field,
    type Incident,
    isLoss,
    jobOf,
    movesMaster,
    opensMaster,
    planOf,
    says,
    serverOf,
    silenceMs,
    troubleOf,
} from "./incidents";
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
    return {
        kind: plan.kind,
        begin,
        events,
        to: events.map((e) => field(e, "candidate")).findLast(Boolean) ?? to,
        from: field(begin, "replaced") ?? to,
        verdict: field(begin, "verdict") ?? "",
    };
}

function movesOf(incident: Incident): Move[] {
    return incident.events.filter(movesMaster).map((begin) => moveAt(incident, begin));
}

const opening = (move: Move) => move.events.find(opensMaster);
const failure = (move: Move) => move.events.find((e) => e.kind === "plan.failed" || e.kind === "plan.aborted");
const staysReadOnly = (move: Move) => move.events.some((e) => says(e, "is_head"));
const byOperator = (event: LogEvent) => says(event, "asked_by_operator");
const fenceOf = (move: Move) => move.events.map((e) => field(e, "fence")).find(Boolean) ?? "";

/** With an accepted loss even a fence proves nothing: the replica with the last writes may have been left behind. */
function lossOf(incident: Incident): LogEvent | undefined {
    const accepted = movesOf(incident).find((move) => says(move.begin, "loss_accepted") && opening(move) !== undefined);
    return incident.events.find(isLoss) ?? accepted?.begin;
}

/** The master that the managers have probed. */
const probed = (event: LogEvent) => field(event, "master") ?? "";

const failedAt = (event: LogEvent) => Date.parse(event.time) - silenceMs(event);

/** Where the time line begins. */
export function startOf(incident: Incident): number {
    return failedAt(incident.events[0]!);
}

const TITLES = new Map([
    ["reign.degraded", "Too few replicas acknowledged writes"],
    ["reign.unproven", "A lossless failover was not guaranteed"],
    ["brake.set", "Automatic failover was suspended"],
    ["brake.refused", "A failover was held back"],
    ["hook.veto", "A hook vetoed a change"],
]);

export function titleOf(incident: Incident): string {
    const move = movesOf(incident).at(-1);
    const first = incident.events[0]!;
    const job = jobOf(first);
    if (first.kind.startsWith("maintenance.")) return `Maintenance of ${serverOf(first)}`;
    if (incident.events.some((e) => e.kind === "ring.lost")) return `${incident.cluster} was lost to its ring`;
    if (move?.kind === "adopt") return `${move.to} was promoted by hand`;
    if (move?.verdict === "restored") return `${incident.cluster} was restored`;
    if (move?.verdict === "site-primary") return `${incident.cluster} became the primary site`;
    if (move !== undefined && move.from === move.to && staysReadOnly(move)) return `The head ${move.to} came back`;
    if (move !== undefined && move.from === move.to) return `The master ${move.to} was made writable again`;
    if (move !== undefined) return `${PLANS.get(move.kind)} from ${move.from} to ${move.to}`;
    if (troubleOf(first) !== undefined) return `Trouble with the master ${probed(first)}`;
    if (incident.isAddition) return `New server ${job?.server}`;
    if (job?.kind === "prove") return `Proof of a backup beside ${job.server}`;
    if (job?.kind === "beside") return `Restore beside ${job.server}`;
    if (job !== undefined) return `${capitalised(job.kind)} of ${job.server}`;
    if (first.kind === "server.quarantined") return `${serverOf(first)} was quarantined`;
    if (first.kind === "alarm.raised") return `Alarm: ${alarmOf(first)}`;
    if (planOf(first)?.kind === "follow") return `${serverOf(first)} was connected again`;
    return PLANS.get(planOf(first)?.kind ?? "") ?? TITLES.get(first.kind) ?? first.text;
}

/** The failure of a plan or job that nothing has made good: a later one of its kind, or the return of its server. */
function lastFailure({ events }: Incident): LogEvent | undefined {
    const kindOf = (e: LogEvent) => planOf(e)?.kind ?? jobOf(e)?.kind;
    const beginOf = (e: LogEvent) => events.find((b) => b.kind === "plan.begin" && b.index === planOf(e)?.token) ?? e;
    const makesGood = (later: LogEvent, e: LogEvent) =>
        /^server\.(cleared|removed)$/.test(later.kind)
            ? serverOf(later) === serverOf(beginOf(e))
            : later.kind === "cluster.remove" || (/\.(done|finished)$/.test(later.kind) && kindOf(later) === kindOf(e));
    return events.findLast(
        (e, i) =>
            /^(plan|job)\.(failed|aborted)$/.test(e.kind) && !events.slice(i).some((later) => makesGood(later, e)),
    );
}

export function outcomeOf(incident: Incident): { text: string; tone: Tone } {
    if (lossOf(incident) !== undefined) {
        return { text: `${incident.open.size > 0 ? "not over" : "over"}, writes may be lost`, tone: "bad" };
    }
    if ([...incident.open.keys()].some((s) => /^(plan|job) /.test(s))) return { text: "under way", tone: "busy" };
    if (incident.open.size > 0) return { text: "not over", tone: incident.open.has("master") ? "bad" : "warn" };
    return lastFailure(incident) !== undefined
        ? { text: "with a failure", tone: "warn" }
        : { text: "over", tone: "good" };
}

/** Each trouble of the master that began no plan, with its own time. */
function troubles(incident: Incident): string[] {
    const all = incident.events.filter((e) => troubleOf(e) !== undefined);
    return all
        .filter((e, i) => i === 0 || e.text !== all[i - 1]!.text)
        .map((e) => {
            const held = e.kind === "brake.refused" ? ` Regent was not allowed to act: ${sentence(e.text)}` : "";
            return `On ${moment(failedAt(e))} the master ${probed(e)} ${FAULTS.get(troubleOf(e)!)}.${held}`;
        });
}

function decision(move: Move, isFaultTold: boolean): string {
    const { begin, from } = move;
    const silence = silenceMs(begin);
    if (move.verdict === "site-primary") return `On ${moment(begin.time)} the new primary site had caught up.`;
    if (move.verdict === "restored") return `On ${moment(begin.time)} ${move.to} ran on the restored data.`;
    if (byOperator(begin)) {
        const master = silence > 0 ? `${from} had not answered for ${duration(silence)}` : `was ${from}`;
        return `On ${moment(begin.time)} ${actorOf(begin)} asked for this ${move.kind}. The master ${master}.`;
    }
    const fault = `the master ${from} ${FAULTS.get(move.verdict) ?? `had the diagnosis ${move.verdict}`}`;
    if (isFaultTold) return `On ${moment(begin.time)} Regent acted, because ${fault}.`;
    const took = silence > 0 ? ` Regent had enough evidence after ${duration(silence)}.` : "";
    return `On ${moment(failedAt(begin))} ${fault}.${took}`;
}

function cause(incident: Incident, move: Move | undefined): string {
    const first = incident.events[0]!;
    if (incident.isAddition) return `On ${moment(first.time)} ${actorOf(first)} added ${serverOf(first)}.`;
    const isOfMaster = movesMaster(first) || troubleOf(first) !== undefined;
    const fault = troubles(incident);
    const why = field(first, "verdict") === "replica-restarted" ? `${serverOf(first)} is back from a restart. ` : "";
    const other = isOfMaster ? [] : [`On ${moment(first.time)}: ${why}${sentence(plainText(first))}`];
    const isRoutine = !isOfMaster && move?.kind === "switchover";
    const decided = move === undefined || isRoutine ? [] : [decision(move, fault.length > 0)];
    const isDownUnknown = move?.verdict === "restarted" && !incident.events.some((e) => silenceMs(e) > 0);
    return [
        ...other,
        ...fault,
        ...decided,
        ...(isDownUnknown ? ["The log does not say how long it was down."] : []),
    ].join(" ");
}

function repair(first: Move, last: Move): string {
    const opened = opening(last);
    const failed = failure(last);
    if (opened === undefined) return failed !== undefined ? sentence(failed.text) : `The ${last.kind} is under way.`;
    const fence = FENCES.get(fenceOf(last));
    const silence = silenceMs(first.begin);
    const took = duration(between(first.begin.time, opened.time) + silence);
    const since = silence > 0 ? `after the managers had lost ${first.from}` : "after the decision";
    if (staysReadOnly(last)) return `${last.to} was the read-only head of this standby site ${took} ${since}.`;
    const fenced =
        fence !== undefined && last.from !== last.to ? ` Before that ${last.from} was fenced: ${fence}.` : "";
    return `${last.to} took writes as the master ${took} ${since}.${fenced}`;
}

/** Where the writes are that may be lost. */
function whereabouts({ events }: Incident, move: Move): string {
    const renamed = events.find((e) => e.kind === "server.renamed" && serverOf(e) === move.from);
    const name = renamed?.fields?.name ?? move.from;
    const isBack = events.some((e) => e.kind === "server.cleared" && [move.from, name].includes(serverOf(e) ?? ""));
    if (!isBack) return ` Keep the data directory of ${name}: it may have the only copy.`;
    const rejoins = events.filter((e) => planOf(e)?.kind === "rejoin");
    const isUntouched = !rejoins.some(byOperator) && !events.some((e) => /^(salvage|job)\./.test(e.kind));
    return rejoins.length > 0 && isUntouched
        ? ` When ${name} returned, its binary log had nothing that ${move.to} lacked.`
        : "";
}

/** Formats 1 and 2 cut the text of an event at this length, and a warning of loss is near its end. */
const OLD_TEXT_MAX = 255;
/** Format 3 has 320 bytes for codes and their values. The codes leave at least this much. */
const VALUES_MAX = 200;
const mayBeCut = (event: LogEvent) =>
    event.text.length === OLD_TEXT_MAX || Object.values(event.fields ?? {}).join("").length > VALUES_MAX;

/** No promise is made without the event that proves it. */
function isLossless(move: Move): boolean {
    if (opening(move) === undefined) return false;
    if (move.kind === "switchover") return move.events.some((e) => says(e, "same_position"));
    if (byOperator(move.begin) && mayBeCut(move.begin)) return false; // The operator may have accepted a loss.
    if (move.events.some((e) => says(e, "fence") && mayBeCut(e))) return false; // Semi-sync may have been off.
    return move.kind === "failover" && FENCES.has(fenceOf(move));
}

function data(incident: Incident, move: Move): Paragraph[] {
    const label = "The data";
    const loss = lossOf(incident);
    const saved = incident.events
        .filter((e) => e.kind.startsWith("salvage."))
        .map((e) => ` ${sentence(capitalised(e.text))}`);
    if (loss !== undefined) {
        const why =
            says(loss, "not_proven") || says(loss, "loss_accepted")
                ? "an operator accepted a failover that was not known to be lossless"
                : "commits did not wait for a semi-sync replica at that time";
        return [
            {
                label,
                tone: "bad",
                text: `Acknowledged writes may be lost: ${why}.${whereabouts(incident, move)}${saved.join("")}`,
            },
        ];
    }
    if (!isLossless(move)) return [];
    const text =
        move.kind === "switchover"
            ? `Nothing was lost: ${move.to} had every transaction of ${move.from}.`
            : `No acknowledged write was lost: ${move.to} had all that the semi-sync replicas had received.`;
    const rest = saved.length > 0 ? ` There were also commits for which no client had got OK.${saved.join("")}` : "";
    return [{ label, tone: "good", text: text + rest }];
}

const ENDINGS = new Set([
    "server.cleared",
    "server.removed",
    "server.renamed",
    "cluster.remove",
    "ring.returned",
    "maintenance.back",
    "job.finished",
    "reign.proven",
]);

function afterwards(incident: Incident): Paragraph[] {
    const told = incident.events.slice(1).filter((e) => ENDINGS.has(e.kind) || says(e, "is_backup"));
    const text = told.map((e) => sentence(e.kind === "job.finished" ? `The ${e.text}` : plainText(e))).join(" ");
    return told.length > 0 ? [{ label: "Afterwards", text }] : [];
}

/** The advice of an event may be out of date: the status has the next step. */
function unfinished(event: LogEvent): string {
    if (troubleOf(event) !== undefined) return `Look at the master ${probed(event)}: it was not seen to work again.`;
    return event.kind === "server.quarantined" ? `${serverOf(event)} is quarantined.` : sentence(event.text);
}

function left(incident: Incident): Paragraph {
    const first = incident.events[0]!;
    const failed = lastFailure(incident);
    const texts = [...incident.open.values(), ...(failed ? [failed] : [])].map(unfinished);
    const took = duration(Date.parse(incident.events.at(-1)!.time) - startOf(incident));
    // The fault that a repair or a job answers may be much older than its first event.
    const isRepair = /^(plan|job)\./.test(first.kind) && !movesMaster(first);
    const span = isRepair ? `The work took ${took}` : `It was over after ${took}`;
    const end = incident.isEndUnknown ? "The log does not say when it ended" : span;
    const isRebuilt = !incident.isAddition && incident.events.some((e) => jobOf(e)?.kind === "rebuild");
    const rest = isRebuilt ? "If the agent has kept the old data, delete it when you no longer need it" : "Nothing";
    if (texts.length === 0) return { label: "Left to do", tone: "good", text: `${rest}. ${end}.` };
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

function briefCause(incident: Incident, move: Move | undefined): string {
    const first = incident.events[0]!;
    const trouble = incident.events.findLast(troubleOf);
    if (move !== undefined && FAULTS.has(move.verdict)) return `${move.from} ${FAULTS.get(move.verdict)}`;
    if (trouble !== undefined) return `${probed(trouble)} ${FAULTS.get(troubleOf(trouble)!)}`;
    if (move !== undefined && silenceMs(move.begin) > 0) return `${move.from} did not answer`;
    return byOperator(first) || says(first, "job_ordered") ? "on request" : first.text;
}

/** Without an epoch Regent was not in charge, and cannot know what another tool has done to the writes. */
const wasOutOfHand = (e: LogEvent) => e.kind === "ring.lost" || (e.epoch === 0 && field(e, "cause") === "no_writes");

/** For how long no master took writes. */
function outage(incident: Incident, moves: Move[]): string {
    const [first, last] = [moves[0], moves.at(-1)];
    const trouble = incident.events.find(troubleOf);
    if (first === undefined || last === undefined) {
        const mayHaveWaited = incident.events.some((e) => wasOutOfHand(e) || planOf(e)?.kind === "degrade");
        return trouble !== undefined || mayHaveWaited ? "not known" : "none on record";
    }
    const opened = opening(last);
    if (opened === undefined || last.kind === "adopt") return "not known";
    const held = last.events.find((e) => ["hold", "freeze"].includes(field(e, "next") ?? ""));
    const begin = trouble ?? held ?? first.begin;
    const took = duration(Date.parse(opened.time) - failedAt(begin));
    return silenceMs(begin) > 0 || (trouble === undefined && byOperator(first.begin)) ? took : `over ${took}`;
}

/** For a row of the list. */
export function briefOf(incident: Incident): { cause: string; outage: string; loss: string; actors: string } {
    const moves = movesOf(incident);
    const last = moves.at(-1);
    const isLost = incident.open.has("master") || incident.events.some(wasOutOfHand);
    const isSafe = last === undefined ? !isLost : last.kind === "switchover" || isLossless(last);
    const users = incident.events.map(actorOf).filter((actor) => actor !== "Regent");
    const isUntouched = incident.events.every((e) => /^(verdict|brake\.refused|alarm\.|hook\.)/.test(e.kind));
    return {
        cause: briefCause(incident, moves[0]),
        outage: outage(incident, moves),
        loss: lossOf(incident) !== undefined ? "possible" : isSafe ? "none" : "not known",
        actors: isUntouched
            ? "no one"
            : [...new Set([actorOf(last?.begin ?? incident.events[0]!), ...users])].join(", "),
    };
}

/** Each change of the master, for the charts. */
export function marksOf(incident: Incident): { timeMs: number; text: string; tone: Tone }[] {
    return movesOf(incident)
        .filter((move) => opening(move) !== undefined && move.from !== move.to)
        .map((move) => ({
            timeMs: Date.parse(move.begin.time),
            text: `${move.kind === "adopt" ? "change by hand" : move.kind} to ${move.to}`,
            tone: move.kind === "switchover" ? "busy" : "bad",
        }));
}

/** Without the number of its plan, which a heading shows. */
export function plainText(event: LogEvent): string {
    return event.summary ?? event.text;
}

/** What an event means, where its own text does not say that. 'before': the previous event of its plan. */
export function headlineOf(event: LogEvent, before: LogEvent | undefined): string {
    const plan = planOf(event);
    if (plan === undefined) return "";
    const name = PLANS.get(plan.kind) ?? plan.kind;
    if (event.kind === "plan.begin") return `${name} (plan ${plan.token})`;
    if (event.kind !== "plan.step" && event.kind !== "plan.done") return `Plan ${plan.token} did not succeed`;
    const step = says(event, "step_done") ? field(event, "step") : before?.fields?.next;
    const fallback = event.kind === "plan.done" ? `Plan ${plan.token} is done` : "";
    return STEPS.get(`${plan.kind} ${step}`) ?? fallback;
}
