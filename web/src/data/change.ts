// Sends a change exactly once, whatever becomes of its answers.
import { useRef, useState } from "preact/hooks";
import { type Answer, newKey, type Params, post, sleep } from "./api";
import { announceChange } from "./query";

const TRIES = 3;
const RETRY_MS = 1000;

export interface Receipt {
    token: number;
    warning?: string;
}

export type Change =
    { phase: "none" | "sending" } | { phase: "accepted" | "failed" | "unknown"; answer: Answer<Receipt> };

function isLost(answer: Answer<Receipt>): boolean {
    return answer.status === 0 || answer.status === 504;
}

/** After "unknown" the function may be called again: it repeats the first request, with its key. */
export function useChange(command: string): [Change, (params: Params) => Promise<void>] {
    const [change, setChange] = useState<Change>({ phase: "none" });
    const sent = useRef<{ key: string; params: Params; wasLost: boolean } | null>(null);

    async function send(params: Params) {
        const request = (sent.current ??= { key: newKey(), params, wasLost: false });
        setChange({ phase: "sending" });
        for (let left = TRIES; left > 0; left--) {
            const answer = await post<Receipt>(command, request.params, request.key);
            request.wasLost ||= isLost(answer);
            // "Nothing was done" is true of this try only.
            const isUnknown = isLost(answer) || (request.wasLost && [429, 503].includes(answer.status));
            if (!isUnknown || left === 1) {
                setChange({ phase: answer.isOk ? "accepted" : isUnknown ? "unknown" : "failed", answer });
                break;
            }
            await sleep(RETRY_MS);
        }
        announceChange();
    }
    return [change, send];
}
