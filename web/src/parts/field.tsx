// One option of a dialogue.
import { useLive } from "../data/live";
import type { Option } from "../logic/operations";
import type { Request } from "./dialogue";

const TIMES = [
    ["", "1 hour"],
    ["4h", "4 hours"],
    ["1d", "1 day"],
    ["7d", "7 days"],
    ["30d", "30 days"],
];

interface Props {
    option: Option;
    request: Request;
    value: string | number | boolean | undefined;
    set: (value: string | boolean) => void;
}

export function Field({ option, request, value, set }: Props) {
    const cluster = useLive().status.clusters.find((c) => c.name === request.cluster);
    if (option.type === "flag") {
        return (
            <label class="flag">
                <input type="checkbox" checked={value === true} onChange={(e) => set(e.currentTarget.checked)} />
                {option.label}
            </label>
        );
    }
    const excluded = option.name === "to" ? cluster?.master : request.server;
    const servers = cluster?.servers.filter((s) => s.name !== excluded || s.name === value) ?? [];
    const choices = option.type === "time" ? TIMES : [["", option.hint], ...servers.map((s) => [s.name, s.name])];
    return (
        <label class="field">
            {option.label}
            {option.type === "text" ? (
                <input
                    value={String(value ?? "")}
                    placeholder={`for example ${option.hint}`}
                    autocomplete="off"
                    required
                    onInput={(e) => set(e.currentTarget.value)}
                />
            ) : (
                <select value={String(value ?? "")} onChange={(e) => set(e.currentTarget.value)}>
                    {choices.map(([choice, label]) => (
                        <option key={choice} value={choice}>
                            {label}
                        </option>
                    ))}
                </select>
            )}
        </label>
    );
}
