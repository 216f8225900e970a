// The controls of the time line: wheel, drag, buttons, keys, and links of the form #ms=FROM,TO.
import { Chart } from "./chart.js";
import { OUTCOMES, unpack } from "./data.js";
import { period } from "./words.js";

const VIEW_MIN_MS = 1, FAULT_MARGIN_MS = 300, LISTED_MAX = 100, TIP_GAP_PX = 14;

/** @param {string} id */
function element(id) {
    return /** @type {HTMLElement} */ (document.getElementById(id));
}

/** @param {number} value @param {number} low @param {number} high */
function clamp(value, low, high) {
    return Math.max(low, Math.min(value, high));
}

class Timeline {
    /** @param {import("./data.js").Recording} data */
    constructor(data) {
        this.data = data;
        this.canvas = /** @type {HTMLCanvasElement} */ (element("chart"));
        this.chart = new Chart(this.canvas, data);
        this.view = this.chart.view;
        this.faults = data.bars.filter(bar => bar.style === "fault");
        this.fault = -1; // The one that the view has stepped to, until it moves.
        this.frame = 0;
        this.dragX = 0;
        /** @type {Record<string, (() => void) | undefined>} By the key, which is also the value of its button. */
        this.actions = {
            "+": () => this.zoom(0.5), "=": () => this.zoom(0.5), "-": () => this.zoom(2),
            "ArrowLeft": () => this.move(-0.25), "ArrowRight": () => this.move(0.25),
            "p": () => this.step(-1), "n": () => this.step(1), "0": () => this.show(0, data.lengthMs),
        };
    }

    get viewMs() {
        return this.view.to - this.view.from;
    }

    /** @param {number} fromMs @param {number} wantedMs */
    show(fromMs, wantedMs) {
        const lengthMs = clamp(wantedMs, VIEW_MIN_MS, this.data.lengthMs);
        const from = clamp(fromMs, 0, this.data.lengthMs - lengthMs);
        this.view = { from, to: from + lengthMs };
        this.fault = -1;
        element("tip").hidden = true;
        cancelAnimationFrame(this.frame);
        this.frame = requestAnimationFrame(() => this.draw());
    }

    /** @param {number} factor @param {number} share The place in the view that stays where it is. */
    zoom(factor, share = 0.5) {
        const lengthMs = Math.max(this.viewMs * factor, VIEW_MIN_MS);
        this.show(this.view.from + share * (this.viewMs - lengthMs), lengthMs);
    }

    /** @param {number} share */
    move(share) {
        this.show(this.view.from + share * this.viewMs, this.viewMs);
    }

    /** @param {1 | -1} direction */
    step(direction) {
        if (!this.faults.length) return;
        const passed = this.faults.filter(bar => bar.from < this.view.from).length;
        const wanted = this.fault < 0 ? passed + Math.min(direction, 0) : this.fault + direction;
        const number = clamp(wanted, 0, this.faults.length - 1), { from, to } = this.faults[number];
        const nextMs = number + 1 < this.faults.length ? this.faults[number + 1].from : this.data.lengthMs;
        this.show(from - FAULT_MARGIN_MS, Math.max(to, nextMs) - from + FAULT_MARGIN_MS);
        this.fault = number;
    }

    /** @param {string} hash */
    follow(hash) {
        const match = /^#ms=(-?\d{1,12}),(-?\d{1,12})$/.exec(hash);
        if (!match) return;
        this.show(Number(match[1]), Number(match[2]) - Number(match[1]));
        element("timeline").scrollIntoView();
        this.canvas.focus({ preventScroll: true });
    }

    draw() {
        const { view, data } = this;
        this.chart.draw(view);
        const counts = data.countsIn(view).map((count, at) => `${count.toLocaleString("en")} ${OUTCOMES[at]}`);
        element("range").textContent = `${period(view.from, view.to)}: ${counts.join(", ")}`;
        const bars = data.bars.filter(bar => bar.to >= view.from && bar.from <= view.to);
        const lines = bars.slice(0, LISTED_MAX).map(bar => `${period(bar.from, bar.to)} \u2013 ${bar.text}`);
        if (bars.length > LISTED_MAX) lines.push(`${bars.length - LISTED_MAX} more: zoom in.`);
        element("visible").replaceChildren(
            ...lines.map(textContent => Object.assign(document.createElement("li"), { textContent })));
    }

    /** @param {PointerEvent} event */
    point(event) {
        const tip = element("tip"), room = document.documentElement;
        tip.textContent = this.chart.describe(event.offsetX, event.offsetY);
        tip.hidden = !tip.textContent;
        const below = event.clientY + TIP_GAP_PX, above = event.clientY - TIP_GAP_PX - tip.offsetHeight;
        tip.style.left = `${clamp(event.clientX + TIP_GAP_PX, 0, room.clientWidth - tip.offsetWidth)}px`;
        tip.style.top = `${below + tip.offsetHeight < room.clientHeight ? below : Math.max(above, 0)}px`;
    }

    /** @param {WheelEvent} event */
    turn(event) {
        const unitPx = event.deltaMode === WheelEvent.DOM_DELTA_PIXEL ? 1 : 30;
        if (Math.abs(event.deltaX) > Math.abs(event.deltaY)) this.move(event.deltaX * unitPx / this.chart.width);
        else if (event.deltaY > 0 && this.viewMs >= this.data.lengthMs) return; // The reader scrolls down the page.
        else this.zoom(2 ** (event.deltaY * unitPx / 200), clamp(this.chart.shareAt(event.offsetX), 0, 1));
        event.preventDefault();
    }

    /** @param {string} key @param {Event} event */
    act(key, event) {
        const action = this.actions[key];
        if (!action) return;
        event.preventDefault();
        action();
    }

    listenToPointer() {
        const { canvas } = this;
        canvas.addEventListener("wheel", event => this.turn(event), { passive: false });
        canvas.addEventListener("pointerdown", event => {
            if (!event.isPrimary || event.button) return;
            canvas.setPointerCapture(event.pointerId);
            this.dragX = event.offsetX;
        });
        canvas.addEventListener("pointermove", event => {
            if (!event.isPrimary) return;
            if (!canvas.hasPointerCapture(event.pointerId)) this.point(event);
            else this.move(this.chart.shareAt(this.dragX) - this.chart.shareAt(event.offsetX));
            this.dragX = event.offsetX;
        });
        canvas.addEventListener("pointerup", event => this.point(event));
        canvas.addEventListener("mouseleave", () => { element("tip").hidden = true; });
        addEventListener("scroll", () => { element("tip").hidden = true; });
    }

    listenToPage() {
        const renew = () => {
            this.chart = new Chart(this.canvas, this.data);
            this.draw();
        };
        element("timeline").addEventListener("keydown", event => {
            if (!event.ctrlKey && !event.metaKey && !event.altKey) this.act(event.key, event);
        });
        addEventListener("click", event => {
            const { target } = event;
            if (target instanceof HTMLButtonElement) this.act(target.value, event);
            // A second click on a link changes no hash.
            if (target instanceof HTMLAnchorElement && target.hash === location.hash) this.follow(target.hash);
        });
        addEventListener("hashchange", () => this.follow(location.hash));
        matchMedia("(prefers-color-scheme: dark)").addEventListener("change", renew);
        new ResizeObserver(() => {
            if (this.canvas.clientWidth !== this.chart.width) requestAnimationFrame(renew);
        }).observe(this.canvas);
    }
}

unpack(element("data").textContent || "").then(data => {
    const timeline = new Timeline(data);
    timeline.listenToPointer();
    timeline.listenToPage();
    timeline.draw();
    timeline.follow(location.hash);
}).catch(error => {
    element("range").textContent = `The time line cannot be shown: ${error.message}`;
});
