// Lines over time. A minute without a sample is a gap.
import { useState } from "preact/hooks";
import { clock } from "../logic/format";

const COLOURS_N = 6;
const WIDTH = 1000;
const HEIGHT = 100;

export interface Series {
    name: string;
    values: (number | null)[];
}

interface Props {
    title: string;
    series: Series[];
    startMs: number;
    stepMs: number;
    /** The least that the axis shows. */
    floor: number;
    print: (value: number) => string;
}

/** 1, 2 or 5 times a power of ten. */
function roundUp(value: number): number {
    const power = 10 ** Math.floor(Math.log10(value));
    return power * [1, 2, 5, 10].find((factor) => factor * power >= value)!;
}

function pathOf(values: (number | null)[], top: number): string {
    return values
        .map((value, i) => {
            if (value === null) return "";
            const point = [(WIDTH * i) / (values.length - 1), HEIGHT * (1 - value / top)].map((n) => n.toFixed(1));
            return (values[i - 1] ?? null) === null ? `M${point}h0` : `L${point}`;
        })
        .join("");
}

function highest(values: (number | null)[]): number | null {
    return values.reduce((most, value) => (value === null ? most : Math.max(most ?? 0, value)), null);
}

export function Chart({ title, series, startMs, stepMs, floor, print }: Props) {
    const [pointed, point] = useState<number | null>(null);
    const last = (series[0]?.values.length ?? 1) - 1;
    const top = roundUp(Math.max(floor, ...series.map((s) => highest(s.values) ?? 0)));
    const timeAt = (i: number) => clock(startMs + i * stepMs).slice(0, 5);
    const at = pointed === null ? null : Math.min(pointed, last);
    const valueOf = (s: Series) => {
        const value = at === null ? highest(s.values) : (s.values[at] ?? null);
        return value === null ? "no sample" : print(value);
    };
    return (
        <figure class="chart">
            <figcaption>{title}</figcaption>
            <div class="scale" aria-hidden="true">
                <span>{print(top)}</span>
                <span>{print(top / 2)}</span>
                <span>0</span>
            </div>
            <div
                class="plot"
                onPointerLeave={() => point(null)}
                onPointerMove={(e) => point(Math.round((last * e.offsetX) / e.currentTarget.clientWidth))}
            >
                <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
                    <path class="grid" d={`M0,0H${WIDTH}M0,${HEIGHT / 2}H${WIDTH}M0,${HEIGHT}H${WIDTH}`} />
                    {series.map((s, i) => (
                        <path key={s.name} class={`c${i % COLOURS_N}`} d={pathOf(s.values, top)} />
                    ))}
                    {at !== null && <path class="cursor" d={`M${(WIDTH * at) / last},0V${HEIGHT}`} />}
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
            <div class="times" aria-hidden="true">
                {[0, 1, 2, 3, 4].map((part) => (
                    <span key={part}>{timeAt(Math.round((last * part) / 4))}</span>
                ))}
            </div>
            <p class="legend">
                <span class="faint">{at === null ? "highest" : timeAt(at)}</span>
                {series.map((s, i) => (
                    <span key={s.name}>
                        <i class={`c${i % COLOURS_N}`} />
                        {s.name} {valueOf(s)}
                    </span>
                ))}
            </p>
        </figure>
    );
}
