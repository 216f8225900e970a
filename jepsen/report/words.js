// Times as text. All times of the scripts are milliseconds since the clients began.
// The scripts are ASCII: the policy of the page has a hash of their bytes.

/**
 * Minutes and seconds.
 * @param {number} timeMs @param {number} decimals
 */
export function clock(timeMs, decimals = 3) {
    const scale = 10 ** decimals;
    const units = Math.floor(Math.abs(timeMs) * scale / 1000 + 1e-6);
    const seconds = units % (60 * scale) / scale;
    const minutes = Math.floor(units / (60 * scale));
    return `${timeMs < 0 ? "-" : ""}${minutes}:${seconds < 10 ? "0" : ""}${seconds.toFixed(decimals)}`;
}

/** @param {number} lengthMs */
export function duration(lengthMs) {
    if (lengthMs < 1000) return `${Number(lengthMs.toPrecision(3))} ms`;
    if (lengthMs < 120000) return `${Number((lengthMs / 1000).toPrecision(3))} s`;
    return `${Number((lengthMs / 60000).toFixed(1))} min`;
}

/** @param {number} fromMs @param {number} toMs */
export function period(fromMs, toMs) {
    return toMs > fromMs ? `${clock(fromMs)} to ${clock(toMs)} (${duration(toMs - fromMs)})` : clock(fromMs);
}
