// Events one below the other, each with its meaning and its evidence.
import type { LogEvent } from "../data/types";
import { actorOf, toneOfEvent } from "../logic/events";
import { clock, duration } from "../logic/format";
import { movesMaster, planOf } from "../logic/incidents";
import { headlineOf, plainText } from "../logic/story";

function Entry({ event, before, startMs }: { event: LogEvent; before?: LogEvent; startMs: number }) {
    const headline = headlineOf(event, before);
    const text = headline === "" ? event.text : plainText(event);
    return (
        <li class={toneOfEvent(event)}>
            <time dateTime={event.time} title={event.time}>
                +{duration(Math.max(0, Date.parse(event.time) - startMs))}
                <span class="faint"> {clock(event.time)}</span>
            </time>
            <div>
                {headline !== "" && <strong>{headline}</strong>}
                {text !== "" && <p class={headline !== "" ? "faint" : ""}>{text}</p>}
                {event.by && event.by !== before?.by && <p class="faint">By {actorOf(event)}</p>}
                {event.evidence !== "" && (
                    <details open={movesMaster(event)}>
                        <summary>Evidence</summary>
                        <pre>{event.evidence.trim()}</pre>
                    </details>
                )}
            </div>
        </li>
    );
}

/** 'faultMs': since when the probes of the master had failed, if that was before the first event. */
export function Timeline({ events, faultMs }: { events: LogEvent[]; faultMs?: number }) {
    if (events[0] === undefined) return null;
    const startMs = faultMs ?? Date.parse(events[0].time);
    const lastOfPlan = new Map<number | undefined, LogEvent>();
    return (
        <ol class="timeline">
            {faultMs !== undefined && (
                <li class="bad">
                    <time>
                        0 ms<span class="faint"> {clock(faultMs)}</span>
                    </time>
                    <div>
                        <strong>The managers lose the master</strong>
                    </div>
                </li>
            )}
            {events
                .filter((event) => event.kind !== "hook.done")
                .map((event, i) => {
                    const before = lastOfPlan.get(planOf(event)?.token);
                    lastOfPlan.set(planOf(event)?.token, event);
                    return <Entry key={i} event={event} before={before} startMs={startMs} />;
                })}
        </ol>
    );
}
