// Numbers, times and names as text.

export function duration(ms: number): string {
    if (ms < 1000) return `${Math.round(ms)} ms`;
    if (ms < 9950) return `${(ms / 1000).toFixed(1)} s`;
    if (ms < 120_000) return `${Math.round(ms / 1000)} s`;
    if (ms < 7_200_000) return `${Math.round(ms / 60_000)} min`;
    if (ms < 172_800_000) return `${Math.round(ms / 3_600_000)} h`;
    return `${Math.round(ms / 86_400_000)} days`;
}

export function size(bytes: number): string {
    const units = ["B", "kB", "MB", "GB", "TB", "PB"];
    const power = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
    const value = bytes / 1000 ** power;
    return `${value.toFixed(power > 0 && value < 10 ? 1 : 0)} ${units[power]}`;
}

export function count(n: number, noun: string): string {
    return `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;
}

const CLOCK = new Intl.DateTimeFormat("en-GB", { timeStyle: "long" });
const MINUTE = new Intl.DateTimeFormat("en-GB", { timeStyle: "short" });
const MOMENT = new Intl.DateTimeFormat("en-GB", {
    day: "numeric",
    month: "short",
    hour: "2-digit",
    minute: "2-digit",
    second: "2-digit",
    timeZoneName: "short",
});
const DAY = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium" });

/** All in the zone of the browser. A minute does not name it, so zone() stands nearby. */
export const minute = (time: number) => MINUTE.format(time);
export const zone = (time: number) => CLOCK.formatToParts(time).find((part) => part.type === "timeZoneName")!.value;
export const clock = (time: string | number) => CLOCK.format(new Date(time));
export const moment = (time: string | number) => MOMENT.format(new Date(time));
export const day = (time: string | number) => DAY.format(new Date(time));

export function between(from: string, to: string): number {
    return Date.parse(to) - Date.parse(from);
}

/** Without a capital: the first word may be the name of a server. */
export function sentence(text: string): string {
    return text === "" || /[.!?]$/.test(text) ? text : `${text}.`;
}

export const capitalised = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

/** Without the domain, where all servers have the same one: "db1.eu.example.com" is "db1". */
export function shortName(name: string, servers: { name: string }[]): string {
    const domainOf = (full: string) => /^[^.]+(\.[a-z].*\..*)$/i.exec(full)?.[1];
    const domain = domainOf(name);
    return domain !== undefined && servers.every((s) => domainOf(s.name) === domain) ? name.split(".")[0]! : name;
}

export function hostOf(address: string): string {
    return address.replace(/:\d+$/, "");
}

/** "10.11.19-MariaDB-0+deb12u1-log" is "10.11.19". */
export function shortVersion(version: string): string {
    return version.replace(/-.*/, "");
}

export function linkTo(...path: (string | number)[]): string {
    return `#/${path.map(encodeURIComponent).join("/")}`;
}
