// The data that pack.py wrote into the page.
import { period } from "./words.js";

/**
 * @typedef {{from: number, to: number}} Period
 * @typedef {Period & {style: string, label: string, text: string}} Bar
 * @typedef {object} Head
 * @property {number} endedMs
 * @property {number} tickMs
 * @property {number} count
 * @property {{name: string, bars: Bar[]}[]} lanes
 * @property {(number | string)[]} clients
 * @property {{outcome: string, place: string, error: string}[]} kinds
 * @property {Record<number, string | undefined>} sentences By the index in the history.
 * @property {number[]} evidence Rows.
 */

export const OUTCOMES = ["acknowledged", "refused", "unknown"];

/** @param {Uint8Array} planes @param {number} count @param {number} number */
function column(planes, count, number) {
    const values = new Float64Array(count);
    for (let row = 0, at = 4 * count * number; row < count; row++, at++) {
        values[row] = planes[at] | planes[at + count] << 8
            | planes[at + 2 * count] << 16 | planes[at + 3 * count] << 24;
    }
    return values;
}

/** @param {Float64Array} differences */
function summed(differences) {
    for (let row = 1; row < differences.length; row++) differences[row] += differences[row - 1];
    return differences;
}

/** The lanes of a run, and a row for each transaction in the order of their ends. */
export class Recording {
    /** @param {Head} head @param {Uint8Array} planes */
    constructor(head, planes) {
        const outcomes = head.kinds.map(kind => OUTCOMES.indexOf(kind.outcome));
        this.head = head;
        this.endMs = summed(column(planes, head.count, 0)).map(ticks => ticks * head.tickMs);
        this.latencyMs = column(planes, head.count, 1).map(ticks => ticks * head.tickMs);
        this.index = summed(column(planes, head.count, 2));
        this.client = column(planes, head.count, 3);
        this.kind = column(planes, head.count, 4);
        this.outcome = new Uint8Array(this.kind.map(kind => outcomes[kind]));
        this.latencyMaxMs = this.latencyMs.reduce((a, b) => Math.max(a, b), 0);
        this.bars = head.lanes.flatMap(lane => lane.bars).sort((a, b) => a.from - b.from);
        // Events do not count: their times come from clocks that a fault may have set.
        this.lengthMs = Math.max(1, head.endedMs, ...this.endMs.slice(-1));
    }

    /**
     * The number of rows that have ended by then.
     * @param {number} timeMs
     */
    rowsUntil(timeMs) {
        let low = 0, high = this.head.count;
        while (low < high) {
            const middle = (low + high) >>> 1;
            if (this.endMs[middle] <= timeMs) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    /**
     * The transactions that end in the view, for each outcome.
     * @param {Period} view
     */
    countsIn(view) {
        const counts = OUTCOMES.map(() => 0), end = this.rowsUntil(view.to);
        for (let row = this.rowsUntil(view.from); row < end; row++) counts[this.outcome[row]]++;
        return counts;
    }

    /** @param {number} row */
    describe(row) {
        const { outcome, place, error } = this.head.kinds[this.kind[row]];
        return [
            period(this.endMs[row] - this.latencyMs[row], this.endMs[row]),
            this.head.sentences[this.index[row]] || `A transaction of client ${this.head.clients[this.client[row]]}.`,
            `Outcome: ${outcome} (${place})`, error, `history.edn, :index ${this.index[row]}`,
        ].filter(Boolean).join("\n");
    }
}

/** @param {string} base64 */
export async function unpack(base64) {
    const text = atob(base64), packed = new Uint8Array(text.length);
    for (let at = 0; at < text.length; at++) packed[at] = text.charCodeAt(at);
    if (!window.DecompressionStream)
        throw new Error("this browser has no DecompressionStream; use one of 2023 or later");
    const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("deflate"));
    const bytes = new Uint8Array(await new Response(stream).arrayBuffer().catch(() => {
        throw new Error("the data in this file is damaged");
    }));
    const newline = bytes.indexOf(10);
    return new Recording(JSON.parse(new TextDecoder().decode(bytes.subarray(0, newline))), bytes.subarray(newline + 1));
}
