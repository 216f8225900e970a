// Lines over time, with a mark at each change of the master. A minute without a sample is a gap.
import { useState } from "preact/hooks";
import { type Axis, timeTicks } from "../logic/axes";
import { minute } from "../logic/format";
import type { Tone } from "../logic/words";

const COLOURS_N = 6;
const WIDTH = 1000;
const HEIGHT = 100;

export interface Series {
    name: string;
    /** A server has the same one in all charts. */
    colour: number;
    values: (number | null)[];
}

export interface Measure {
    title: string;
    axis: (highest: number) => Axis;
    print: (value: number) => string;
    /** Of free space the lowest value matters. */
    worst: "highest" | "lowest";
}

interface Props {
    measure: Measure;
    series: Series[];
    marks: { timeMs: number; tone: Tone }[];
    startMs: number;
    stepMs: number;
}

/** A sample stands in the middle of its minute. */
const placeOf = (i: number, samplesN: number) => (WIDTH * (i + 0.5)) / samplesN;

function pathOf(values: (number | null)[], top: number): string {
    return values
        .map((value, i) => {
            if (value === null) return "";
            const [x, y] = [placeOf(i, values.length), HEIGHT * (1 - value / top)].map((n) => n.toFixed(1));
            // A line begins with its minute, so that a single sample can be seen.
            return (values[i - 1] ?? null) === null ? `M${(WIDTH * i) / values.length},${y}H${x}` : `L${x},${y}`;
        })
        .join("");
}

function extreme({ values }: Series, which: Measure["worst"]): number | null {
    const known = values.filter((value) => value !== null);
    return known.length === 0 ? null : which === "highest" ? Math.max(...known) : Math.min(...known);
}

function Times({ startMs, spanMs }: { startMs: number; spanMs: number }) {
    return (
        <div class="times" aria-hidden="true">
            {timeTicks(startMs, startMs + spanMs - 1).map((ms) => (
                <span key={ms} style={{ left: `${(100 * (ms - startMs)) / spanMs}%` }}>
                    {minute(ms)}
                </span>
            ))}
        </div>
    );
}

export function Chart({ measure: { title, axis, print, worst }, series, marks, startMs, stepMs }: Props) {
    const [pointed, point] = useState<number | null>(null);
    const samplesN = series[0]?.values.length ?? 1;
    const last = samplesN - 1;
    const spanMs = samplesN * stepMs;
    const { top, label } = axis(Math.max(...series.map((s) => extreme(s, "highest") ?? 0)));
    const timeAt = (i: number) => minute(startMs + i * stepMs);
    const upright = (timeMs: number) => `M${WIDTH * Math.min(1, (timeMs - startMs) / spanMs)},0V${HEIGHT}`;
    const at = pointed === null ? null : Math.min(pointed, last);
    const valueOf = (s: Series) => {
        const value = at === null ? extreme(s, worst) : (s.values[at] ?? null);
        return value === null ? "no sample" : print(value);
    };
    return (
        <figure class="chart">
            <figcaption class="legend">
                <strong>{title}</strong>
                <span class="faint">{at === null ? worst : timeAt(at)}</span>
                {series.map((s) => (
                    <span key={s.name}>
                        <i class={`c${s.colour % COLOURS_N}`} />
                        {s.name}: {valueOf(s)}
                    </span>
                ))}
            </figcaption>
            <div class="scale" aria-hidden="true">
                <span>{label(top)}</span>
                <span>{label(top / 2)}</span>
                <span>0</span>
            </div>
            <div
                class="plot"
                onPointerLeave={() => point(null)}
                onPointerMove={(e) => point(Math.floor((samplesN * e.offsetX) / e.currentTarget.clientWidth))}
            >
                <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
                    <path class="grid" d={`M0,0H${WIDTH}M0,${HEIGHT / 2}H${WIDTH}M0,${HEIGHT}H${WIDTH}`} />
                    {marks.map((mark) => (
                        <path key={mark.timeMs} class={`mark ${mark.tone}`} d={upright(mark.timeMs)} />
                    ))}
                    {series.map((s) => (
                        <path key={s.name} class={`c${s.colour % COLOURS_N}`} d={pathOf(s.values, top)} />
                    ))}
                    {at !== null && <path class="cursor" d={`M${placeOf(at, samplesN)},0V${HEIGHT}`} />}
                </svg>
                <input
                    type="range"
                    min={0}
                    max={last}
                    value={at ?? last}
                    aria-label={`${title}: choose a minute`}
                    aria-valuetext={`${timeAt(at ?? last)}: ${series.map((s) => `${s.name} ${valueOf(s)}`).join(", ")}`}
                    onFocus={() => point(at ?? last)}
                    onBlur={() => point(null)}
                    onInput={(e) => point(e.currentTarget.valueAsNumber)}
                />
            </div>
            <Times startMs={startMs} spanMs={spanMs} />
        </figure>
    );
}
