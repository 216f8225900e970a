// The stream of events. EventSource cannot send a token, so it is read with fetch.
import { useEffect, useState } from "preact/hooks";
import { loginHeaders, sleep, urlOf } from "./api";
import { announceChange } from "./query";
import type { LogEvent } from "./types";

const EVENTS_MAX = 4096;
const RETRY_MS = 1000;
/** A manager sends something every 15 s. */
const SILENCE_MS = 20_000;
const TOO_MANY = "This manager has too many clients: close other tabs, or open another manager.";

export interface Stream {
    events: LogEvent[];
    /** The leader that the manager knows; null: none; undefined: the stream has not told yet. */
    leader?: string | null;
    /** Why the manager, or a proxy, has refused the stream. */
    refusal?: string;
}

function field(message: string, name: string): string | undefined {
    return message
        .split("\n")
        .find((line) => line.startsWith(`${name}: `))
        ?.slice(name.length + 2);
}

/** Only the last event of an index has an id. Events count from then on, so a broken stream repeats none. */
class Reader {
    private stream: Stream = { events: [] };
    private lastId = -1;

    constructor(private show: (stream: Stream) => void) {}

    private take(messages: string[], held: LogEvent[]): void {
        const whole: LogEvent[] = [];
        let leader = this.stream.leader;
        for (const message of messages) {
            const [kind, data, id] = ["event", "data", "id"].map((name) => field(message, name));
            if (data === undefined) continue;
            if (kind === "leader") leader = JSON.parse(data).leader;
            if (kind === undefined) held.push(JSON.parse(data));
            if (id === undefined) continue;
            this.lastId = Number(id);
            whole.push(...held.splice(0));
        }
        this.stream = { events: [...this.stream.events, ...whole].slice(-EVENTS_MAX), leader };
        this.show(this.stream);
        announceChange();
    }

    /** Until the stream breaks, or is aborted. */
    async read(connection: AbortController): Promise<void> {
        const watch = () => setTimeout(() => connection.abort(), SILENCE_MS);
        const held: LogEvent[] = [];
        let timer = watch();
        let unread = "";
        let refusal: string | undefined;
        try {
            const url = urlOf("events", { since: this.lastId + 1 });
            const response = await fetch(url, { headers: loginHeaders(), signal: connection.signal });
            if (!response.ok) refusal = response.status === 429 ? TOO_MANY : `The answer was HTTP ${response.status}.`;
            const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
            for (let piece = await reader.read(); response.ok && !piece.done; piece = await reader.read()) {
                clearTimeout(timer);
                timer = watch();
                const messages = (unread + piece.value).split("\n\n");
                unread = messages.pop()!;
                this.take(messages, held);
            }
        } catch {
            // The status tells the user whether the manager is gone.
        }
        clearTimeout(timer);
        this.stream = { events: this.stream.events, refusal };
        this.show(this.stream);
        announceChange();
    }
}

/** A hidden tab has no stream: a browser opens only six connections to a manager, for all its tabs. */
export function useStream(): Stream {
    const [stream, setStream] = useState<Stream>({ events: [] });
    useEffect(() => {
        const reader = new Reader(setStream);
        let connection = new AbortController();
        let isOver = false;
        const onVisibility = () => (document.hidden ? connection.abort() : announceChange());
        document.addEventListener("visibilitychange", onVisibility);
        void (async () => {
            while (!isOver) {
                if (!document.hidden) await reader.read((connection = new AbortController()));
                await sleep(RETRY_MS);
            }
        })();
        return () => {
            isOver = true;
            connection.abort();
            document.removeEventListener("visibilitychange", onVisibility);
        };
    }, []);
    return stream;
}
