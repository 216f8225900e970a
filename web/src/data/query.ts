// A read that is repeated while its part of the page is shown.
import { useEffect, useState } from "preact/hooks";
import { type Answer, get, sleep } from "./api";

/** Between two reads, however many events come. */
const PAUSE_MS = 150;
/** In the background: enough for the title of the tab. */
const HIDDEN_MS = 10_000;

const changes = new EventTarget();
let changesN = 0;

/** Lets all queries read again now. */
export function announceChange(): void {
    changesN++;
    changes.dispatchEvent(new Event("change"));
}

function nextChange(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
        const end = () => {
            clearTimeout(timer);
            changes.removeEventListener("change", end);
            resolve();
        };
        const timer = setTimeout(end, timeoutMs);
        changes.addEventListener("change", end);
    });
}

export interface Query<T> {
    /** The last that came: it stays while the manager does not answer. */
    data?: T;
    readAt?: number;
    /** Of the last read, when it has failed. */
    failure?: Answer<T>;
}

/** Without a leader, a manager answers with an error and its last state. */
function hasData(answer: Answer<unknown>): boolean {
    const hasState = Object.keys(answer.body).some((key) => key !== "error" && key !== "code");
    return answer.isOk || (answer.status === 503 && hasState);
}

export function useQuery<T>(url: string, periodMs: number): Query<T> {
    const [query, setQuery] = useState<Query<T> & { url: string }>({ url });
    useEffect(() => {
        let isOver = false;
        void (async () => {
            let last: Query<T> = {};
            while (!isOver) {
                const seenN = changesN;
                const answer = await get<T>(url);
                if (isOver) return;
                if (hasData(answer)) last = { data: answer.body as T, readAt: Date.now() };
                setQuery({ ...last, url, failure: answer.isOk ? undefined : answer });
                await sleep(PAUSE_MS);
                if (changesN === seenN) await nextChange(document.hidden ? HIDDEN_MS : periodMs);
            }
        })();
        return () => {
            isOver = true;
        };
    }, [url, periodMs]);
    return query.url === url ? query : {};
}
