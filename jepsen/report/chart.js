// The picture of a period of the run, and what lies under a point of it.
import { OUTCOMES } from "./data.js";
import { clock, duration, period } from "./words.js";

/**
 * @typedef {import("./data.js").Bar} Bar
 * @typedef {{name: string, top: number, height: number, bars: Bar[]}} Lane
 */

const AXIS_PX = 22, BAR_PX = 22, TITLE_PX = 16, GUTTER_PX = 144, SCALE_PX = 50, NARROW_PX = 600, TICK_PX = 85;
const CELL_PX = 2, REACH_PX = 7, INSET_PX = 7;
const OUTCOME_HEIGHTS_PX = [140, 64, 64];
const OUTCOME_COLOURS = ["good", "quiet", "fault"];
const STACK_MAX = 3, TIPS_MAX = 4;
const SINGLES_MAX = 1500; // More transactions in view are drawn as cells, whose number the canvas bounds.
const LATENCY_MIN_MS = 0.1;
const STEPS_MS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500,
    ...[1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 21600].map(seconds => seconds * 1000)];

/**
 * Bars that overlap get rows of their own.
 * @param {Bar[]} bars
 */
function stacked(bars) {
    /** @type {Bar[][]} */
    const rows = [[]];
    for (const bar of bars) {
        const free = rows.find(row => !row.length || row[row.length - 1].to <= bar.from);
        if (free) free.push(bar);
        else if (rows.length < STACK_MAX) rows.push([bar]);
        else rows[STACK_MAX - 1].push(bar);
    }
    return rows;
}

/** One size of the canvas and one colour scheme: a change of either needs a new chart. */
export class Chart {
    /** @param {HTMLCanvasElement} canvas @param {import("./data.js").Recording} data */
    constructor(canvas, data) {
        this.data = data;
        this.view = { from: 0, to: data.lengthMs };
        this.width = Math.max(canvas.clientWidth, 2 * SCALE_PX);
        this.isNarrow = this.width < NARROW_PX; // A phone has the names above the lanes.
        this.left = this.isNarrow ? SCALE_PX : GUTTER_PX;
        this.height = AXIS_PX;
        this.barLanes = data.head.lanes.flatMap(lane =>
            stacked(lane.bars).map((bars, row) => this.addLane(row ? "" : lane.name, BAR_PX, bars)));
        this.outcomeLanes = OUTCOMES.map((name, outcome) =>
            this.addLane(name[0].toUpperCase() + name.slice(1), OUTCOME_HEIGHTS_PX[outcome], []));
        this.decades = Math.log10(Math.max(data.latencyMaxMs, 1000) / LATENCY_MIN_MS);
        this.rowY = data.latencyMs.map((latencyMs, row) => this.y(this.outcomeLanes[data.outcome[row]], latencyMs));
        canvas.width = Math.round(this.width * devicePixelRatio);
        canvas.height = Math.round(this.height * devicePixelRatio);
        this.pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
        this.pen.scale(devicePixelRatio, devicePixelRatio);
        this.pen.font = "12px system-ui, sans-serif";
        this.pen.textBaseline = "middle";
        const style = getComputedStyle(canvas);
        this.colours = Object.fromEntries("paper panel rule ink quiet good bad fault plan master".split(" ")
            .map(name => [name, style.getPropertyValue(`--${name}`)]));
    }

    /** @param {string} name @param {number} height @param {Bar[]} bars @returns {Lane} */
    addLane(name, height, bars) {
        const top = this.height + (name ? 4 : 0) + (name && this.isNarrow ? TITLE_PX : 0);
        this.height = top + height;
        return { name, top, height, bars };
    }

    /** @param {number} timeMs */
    x(timeMs) {
        return this.left + (timeMs - this.view.from) / (this.view.to - this.view.from) * (this.width - this.left);
    }

    /** @param {Lane} lane @param {number} latencyMs */
    y(lane, latencyMs) {
        const share = Math.log10(Math.max(latencyMs / LATENCY_MIN_MS, 1)) / this.decades;
        return lane.top + lane.height - INSET_PX - share * (lane.height - 2 * INSET_PX);
    }

    /**
     * 0 at the start of the view, 1 at its end.
     * @param {number} x
     */
    shareAt(x) {
        return (x - this.left) / (this.width - this.left);
    }

    /** @param {string} colour */
    use(colour) {
        this.pen.fillStyle = this.pen.strokeStyle = this.colours[colour];
    }

    /** @param {import("./data.js").Period} view */
    draw(view) {
        const { pen, data } = this;
        const first = data.rowsUntil(view.from), end = data.rowsUntil(view.to);
        this.view = view;
        this.drawLanes();
        pen.save();
        pen.beginPath();
        pen.rect(this.left, 0, this.width, this.height);
        pen.clip();
        this.drawTimes();
        for (const lane of this.barLanes) this.drawBars(lane);
        if (end - first > SINGLES_MAX) this.drawCells(first, end);
        else this.drawSingles(first);
        this.use("bad");
        pen.lineWidth = 2;
        for (const row of data.head.evidence) {
            pen.beginPath();
            pen.arc(this.x(data.endMs[row]), this.rowY[row], 6, 0, 2 * Math.PI);
            pen.stroke();
        }
        pen.restore();
        for (const lane of this.outcomeLanes) this.drawLatencies(lane);
    }

    drawLanes() {
        this.use("paper");
        this.pen.fillRect(0, 0, this.width, this.height);
        for (const lane of [...this.barLanes, ...this.outcomeLanes]) {
            this.use("panel");
            this.pen.fillRect(this.left, lane.top, this.width, lane.height);
            this.use("ink");
            const y = lane.top + (this.isNarrow ? -TITLE_PX : BAR_PX) / 2;
            this.pen.fillText(lane.name, 2, y, (this.isNarrow ? this.width : this.left) - 8);
        }
    }

    drawTimes() {
        const { from, to } = this.view;
        const leastMs = (to - from) * TICK_PX / (this.width - this.left);
        const stepMs = STEPS_MS.find(step => step >= leastMs) || leastMs;
        const decimals = Math.max(0, 3 - Math.floor(Math.log10(stepMs)));
        for (let tick = Math.ceil(from / stepMs); tick * stepMs < to; tick++) {
            const x = Math.round(this.x(tick * stepMs)), text = clock(tick * stepMs, decimals);
            this.use("rule");
            this.pen.fillRect(x, 4, 1, AXIS_PX);
            for (const lane of [...this.barLanes, ...this.outcomeLanes]) this.pen.fillRect(x, lane.top, 1, lane.height);
            this.use("quiet");
            if (x + 4 + this.pen.measureText(text).width < this.width) this.pen.fillText(text, x + 4, AXIS_PX / 2);
        }
    }

    /** @param {Lane} lane */
    drawLatencies(lane) {
        const factor = lane.height / this.decades < 18 ? 1000 : 10;
        for (let latencyMs = 1; latencyMs <= Math.max(this.data.latencyMaxMs, 1000); latencyMs *= factor) {
            const y = this.y(lane, latencyMs), text = duration(latencyMs);
            this.use("quiet");
            this.pen.fillText(text, this.left - 4 - this.pen.measureText(text).width, y);
        }
    }

    /** @param {Lane} lane */
    drawBars(lane) {
        const { pen, view } = this, middle = lane.top + BAR_PX / 2;
        let covered = -1;
        for (const bar of lane.bars) {
            if (bar.to < view.from || bar.from > view.to) continue;
            const x = Math.max(this.x(bar.from), this.left), isBad = bar.style === "bad";
            const width = Math.max(Math.min(this.x(bar.to), this.width) - x, 1.5);
            if (width < 2 && x + width < covered + 1 && !isBad) continue;
            covered = x + width;
            this.use(bar.style === "event" ? "ink" : bar.style);
            pen.fillRect(x, lane.top + 3, width, BAR_PX - 6);
            const full = (isBad ? "\u2717 " : "") + bar.label;
            const label = width > 24 && [full, full.split(" ")[0]].find(one => pen.measureText(one).width + 8 < width);
            if (label) {
                this.use("paper");
                pen.fillText(label, x + 4, middle + 1);
            } else if (isBad) {
                pen.fillRect(x - 7, lane.top + 3, 14, BAR_PX - 6);
                this.use("paper");
                pen.fillText("\u2717", x - 5, middle + 1);
            }
        }
    }

    /**
     * A line from the start of each transaction to a mark at its end.
     * @param {number} first
     */
    drawSingles(first) {
        const { pen, data, view } = this, end = data.rowsUntil(view.to + data.latencyMaxMs);
        for (let row = first; row < end; row++) {
            const startMs = data.endMs[row] - data.latencyMs[row];
            if (startMs > view.to) continue;
            const start = Math.max(this.x(startMs), 0), x = Math.min(this.x(data.endMs[row]), this.width + REACH_PX);
            this.use(OUTCOME_COLOURS[data.outcome[row]]);
            pen.fillRect(start, this.rowY[row] - 0.3, x - start, 0.6);
            pen.fillRect(x - 2, this.rowY[row] - 2, 4, 4);
        }
    }

    /**
     * No sampling: a single slow transaction of an hour fills its cell.
     * @param {number} first @param {number} end
     */
    drawCells(first, end) {
        const { endMs, outcome } = this.data, depth = Math.ceil(this.height / CELL_PX);
        const cells = new Uint8Array(depth * (Math.ceil(this.width / CELL_PX) + 1));
        for (let row = first; row < end; row++) {
            cells[(this.x(endMs[row]) / CELL_PX | 0) * depth + (this.rowY[row] / CELL_PX | 0)] = outcome[row] + 1;
        }
        OUTCOME_COLOURS.forEach((colour, number) => {
            const extraPx = number ? 2 : 0; // Refused and unknown ones are rare, and easy to miss.
            this.use(colour);
            for (let at = cells.indexOf(number + 1); at >= 0; at = cells.indexOf(number + 1, at)) {
                const top = at;
                while (cells[at] === number + 1) at++;
                this.pen.fillRect((top / depth | 0) * CELL_PX, top % depth * CELL_PX,
                    CELL_PX + extraPx, (at - top) * CELL_PX + extraPx);
            }
        });
    }

    /**
     * Empty where nothing is.
     * @param {number} x @param {number} y
     */
    describe(x, y) {
        if (x < this.left) return "";
        const lane = this.barLanes.find(one => y >= one.top && y < one.top + one.height);
        if (!lane) return this.describeTransaction(x, y);
        const near = lane.bars.filter(bar => this.x(bar.from) - REACH_PX <= x && x <= this.x(bar.to) + REACH_PX);
        const texts = near.slice(0, TIPS_MAX).map(bar => `${period(bar.from, bar.to)}\n${bar.text}`);
        if (near.length > TIPS_MAX) texts.push(`${near.length - TIPS_MAX} more: zoom in.`);
        return texts.join("\n\n");
    }

    /** @param {number} x @param {number} y */
    describeTransaction(x, y) {
        const { data, view } = this;
        const distance = (/** @type {number} */ row) => Math.hypot(this.x(data.endMs[row]) - x, this.rowY[row] - y);
        const [first, end] = [x - REACH_PX, x + REACH_PX].map(edge =>
            data.rowsUntil(view.from + this.shareAt(edge) * (view.to - view.from)));
        const ringed = data.head.evidence.filter(row => distance(row) <= REACH_PX);
        const near = ringed.length ? ringed
            : Array.from({ length: end - first }, (_, at) => first + at).filter(row => distance(row) <= REACH_PX);
        return near.length ? data.describe(near.reduce((a, b) => distance(a) <= distance(b) ? a : b)) : "";
    }
}
