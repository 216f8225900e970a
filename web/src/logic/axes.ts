// Round numbers for the axes of charts.
const MINUTE_MS = 60_000;
const UNITS: [string, number][] = [
    ["h", 60 * MINUTE_MS],
    ["min", MINUTE_MS],
    ["s", 1000],
];

/** The top of an axis, whose half is round too. */
export function roundUp(value: number): number {
    const power = 10 ** Math.floor(Math.log10(value));
    return power * [1, 2, 4, 6, 8, 10].find((factor) => factor * power >= value)!;
}

export interface Axis {
    top: number;
    label: (value: number) => string;
}

/** All its labels have one unit. */
export function durationAxis(highestMs: number): Axis {
    const [unit, unitMs] = UNITS.find(([, ms]) => highestMs > ms) ?? UNITS.at(-1)!;
    return { top: roundUp(Math.max(1, highestMs / unitMs)) * unitMs, label: (ms) => `${ms / unitMs} ${unit}` };
}

/** At most five, each round on the clock of the browser. */
export function timeTicks(startMs: number, endMs: number): number[] {
    const stepMs = MINUTE_MS * ([5, 15, 120].find((minutes) => 4 * minutes * MINUTE_MS >= endMs - startMs) ?? 360);
    const offsetMs = new Date(endMs).getTimezoneOffset() * MINUTE_MS;
    const firstMs = Math.ceil((startMs - offsetMs) / stepMs) * stepMs + offsetMs;
    return Array.from({ length: Math.floor((endMs - firstMs) / stepMs) + 1 }, (_, i) => firstMs + i * stepMs);
}
